package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// layout is a cluster's pools, with the rules and profiles that they refer to.
type layout struct {
	status.Pools
	status.Rules
	status.ErasureProfiles
	osdmap *osdmap.Map
}

func (c *Cluster) readLayout(ctx context.Context) (*layout, error) {
	l := new(layout)
	for command, reply := range map[string]any{
		"pool ls": &l.Pools, "crush rule ls": &l.Rules, "osd erasure-code-profile ls": &l.ErasureProfiles,
	} {
		if err := ask(ctx, c.Client, command, nil, reply); err != nil {
			return nil, err
		}
	}
	m, err := c.Map(ctx, client.MapOptions{Fresh: true})
	l.osdmap = m
	return l, err
}

func (l *layout) cluster() ClusterID { return clusterOf(l.osdmap) }

// The lookups return the zero value for a name that does not exist.
func (l *layout) pool(name string) status.Pool {
	return find(l.Pools.Pools, func(p status.Pool) bool { return p.Name == name })
}

func (l *layout) rule(name string) status.Rule {
	return find(l.Rules.Rules, func(r status.Rule) bool { return r.Name == name })
}

func (l *layout) profile(name string) status.ErasureProfile {
	return find(l.Profiles, func(p status.ErasureProfile) bool { return p.Name == name })
}

// readPools returns the settings of all pools.
func (c *Cluster) readPools(ctx context.Context) ([]*Pool, error) {
	l, err := c.readLayout(ctx)
	if err != nil {
		return nil, err
	}
	pools := []*Pool{}
	for _, settings := range l.Pools.Pools {
		p := &Pool{Pool: settings, RuleSteps: l.rule(settings.Rule).Steps}
		if p.K > 0 {
			p.Code = new(l.profile(p.Profile))
		}
		pools = append(pools, p)
	}
	return pools, nil
}

// simpleRule matches the steps of a rule that "crush rule create-replicated" can create.
var simpleRule = regexp.MustCompile(`^take (\S+)(?: class (\S+))?;choose(?:leaf)? firstn 0 type (\S+);emit$`)

// scope is where a simple rule places replicas: each in another bucket of the type domain.
type scope struct{ root, class, domain string }

// scopeOf returns the scope of the rule that a restore would create for a pool, or false if it cannot create one.
func (l *layout) scopeOf(p *Pool) (scope, bool) {
	if code := p.Code; code != nil {
		if now := l.profile(p.Profile); now.Name != "" {
			code = &now
		}
		return scope{code.Root, code.DeviceClass, code.FailureDomain}, true
	}
	s := simpleRule.FindStringSubmatch(strings.Join(p.RuleSteps, ";"))
	if s == nil {
		return scope{}, false
	}
	return scope{s[1], s[2], s[3]}, true
}

// command is a command for the monitors.
type command struct {
	name string
	args client.Args
}

// ownSettings is the advice for a pool that cannot be created as it was.
const ownSettings = "to choose other settings, create the pool yourself, and repeat the command"

// poolCommands returns the commands that create a pool like p, after its rule and profile if they are missing. A rule
// or profile that exists is used as it is, because it describes this cluster's hardware.
func (l *layout) poolCommands(p *Pool, name, application string, yes bool) (all []command, err error) {
	args := client.Args{
		"name": name, "type": p.Type, "size": fmt.Sprint(p.Size), "pg_num": fmt.Sprint(p.finalPGNum()),
		"rule": p.Rule, "application": application,
		"yes": fmt.Sprint(yes || p.Code == nil), // only erasure coding can lock out older clients
	}
	hasRule := l.rule(p.Rule).Name != ""
	if code := p.Code; code != nil {
		args["profile"] = p.Profile
		if now := l.profile(p.Profile); now.Name == "" {
			words := fmt.Sprintf("k=%d m=%d crush-root=%s crush-failure-domain=%s plugin=%s technique=%s",
				p.K, p.M, code.Root, code.FailureDomain, code.Plugin, code.Technique)
			if code.DeviceClass != "" {
				words += " crush-device-class=" + code.DeviceClass
			}
			all = append(all, command{"osd erasure-code-profile set", client.Args{"name": p.Profile, "profile": words}})
		} else if now.K != p.K || now.M != p.M {
			return nil, fmt.Errorf("the profile %s has k=%d m=%d here, instead of k=%d m=%d",
				p.Profile, now.K, now.M, p.K, p.M)
		}
		if !hasRule {
			all = append(all, command{"crush rule create-erasure", client.Args{"name": p.Rule, "profile": p.Profile}})
		}
		return append(all, command{"pool create", args}), nil
	}
	args["min_size"] = fmt.Sprint(p.MinSize)
	if !hasRule {
		s, ok := l.scopeOf(p)
		if !ok {
			return nil, errors.New("its rule " + p.Rule + " does not exist")
		}
		rule := client.Args{"name": p.Rule, "root": s.root, "class": s.class, "type": s.domain}
		all = append(all, command{"crush rule create-replicated", rule})
	}
	return append(all, command{"pool create", args}), nil
}

func (p *Pool) finalPGNum() uint32 { return cmp.Or(p.PGNumTarget, p.PGNum) }

// createPool runs poolCommands.
func (c *Cluster) createPool(ctx context.Context, p *Pool, name, application string, yes bool) error {
	l, err := c.readLayout(ctx)
	if err != nil {
		return err
	}
	commands, err := l.poolCommands(p, name, application, yes)
	for i := 0; i < len(commands) && err == nil; i++ {
		err = ask(ctx, c.Client, commands[i].name, commands[i].args, nil)
	}
	if err == nil {
		l, err = c.readLayout(ctx)
	}
	if err != nil {
		return fmt.Errorf("%w; %s", err, ownSettings)
	}
	if steps := l.rule(p.Rule).Steps; !slices.Equal(steps, p.RuleSteps) {
		c.Report.Note("pool %s: the rule %s is %q here, and was %q", name, p.Rule, steps, p.RuleSteps)
	}
	return nil
}

// setPool sets one of a pool's settings. The operator has confirmed it for the original pool.
func (c *Cluster) setPool(ctx context.Context, name, key string, value any) error {
	return ask(ctx, c.Client, "pool set", client.Args{"name": name, "key": key, "value": fmt.Sprint(value), "yes": "true"}, nil)
}

// applySettings gives a pool the settings that createPool leaves out, some of which could obstruct an import. It
// returns the error of each one that has failed.
func (c *Cluster) applySettings(ctx context.Context, l *layout, p *Pool, now status.Pool) (errs []error) {
	set := func(key string, value any) { errs = append(errs, c.setPool(ctx, now.Name, key, value)) }
	sameRedundancy := now.K == p.K && now.Size == p.Size
	staysWritable := p.MinSize < now.MinSize || l.roomFor(p, now.Name).found >= int(p.MinSize)
	if sameRedundancy && now.MinSize != p.MinSize && staysWritable {
		set("min_size", p.MinSize)
	}
	if now.ReadLeaseMS != p.ReadLeaseMS {
		set("read_lease_interval", fmt.Sprintf("%dms", p.ReadLeaseMS))
	}
	if p.Autoscale != "" && now.Autoscale != p.Autoscale {
		set("pg_autoscale_mode", p.Autoscale)
	}
	for _, flag := range p.Flags {
		if strings.HasPrefix(flag, "no") && !slices.Contains(now.Flags, flag) { // the monitors set the other flags
			set(flag, true)
		}
	}
	if (p.QuotaBytes != 0 || p.QuotaCount != 0) && now.QuotaBytes == 0 && now.QuotaCount == 0 {
		args := client.Args{"name": now.Name, "bytes": fmt.Sprint(p.QuotaBytes), "objects": fmt.Sprint(p.QuotaCount)}
		errs = append(errs, ask(ctx, c.Client, "pool quota", args, nil))
	}
	return slices.DeleteFunc(errs, func(err error) bool { return err == nil })
}
