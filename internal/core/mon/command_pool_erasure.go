package mon

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"zeph/internal/core/guard"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// defaultErasureRule is Ceph's name for the rule of pools that use the default profile.
const defaultErasureRule = "erasure-code"

// poolType returns the type of the pool to create. A profile implies an erasure pool.
func (a args) poolType() (osdmap.PoolType, error) {
	switch kind, hasProfile := a.text("type"), a.text("profile") != ""; {
	case kind == osdmap.Erasure.String(), kind == "" && hasProfile:
		return osdmap.Erasure, nil
	case kind != "" && kind != osdmap.Replicated.String():
		return 0, fmt.Errorf("type %q: expected replicated or erasure", kind)
	case hasProfile:
		return 0, errors.New("a replicated pool has no erasure code profile")
	}
	return osdmap.Replicated, nil
}

// initErasure sets a new erasure pool's code, size, min_size and rule. It adds the rule to the draft if necessary.
func initErasure(d *draft, p *osdmap.Pool, a args) error {
	profile, err := d.profile(cmp.Or(a.text("profile"), defaultProfile))
	if err != nil {
		return err
	}
	p.K, p.Profile, p.Size = profile.K, profile.Name, profile.K+profile.M
	p.MinSize = p.DefaultMinSize()
	for _, key := range []string{"size", "min_size"} {
		if value := a.text(key); value != "" {
			if err := setPool(d, p, key, value, a.isTrue("yes")); err != nil {
				return err
			}
		}
	}
	name := a.text("rule")
	if name == "" {
		name = p.Name
		if profile.Name == defaultProfile {
			name = defaultErasureRule
		}
		if err := d.ensureErasureRule(name, &profile); err != nil {
			return err
		}
	}
	return setPool(d, p, "rule", name, false)
}

// setErasureMinSize sets an erasure pool's min_size. Lowering it below the default must be confirmed.
func setErasureMinSize(p *osdmap.Pool, n uint32, confirmed bool) error {
	switch {
	case n < p.K || n > p.Size:
		return fmt.Errorf("min_size %d: must be %d to %d, because reads need %d of the pool's %d shards",
			n, p.K, p.Size, p.K, p.Size)
	case n < p.DefaultMinSize() && n != p.MinSize && !confirmed:
		return guard.NeedsYes("min_size %d equals k, so a write may be acknowledged with no redundancy, and is then lost "+
			"if one more disk fails; PGs recover from %d shards without this change", n, p.K)
	}
	p.MinSize = n
	return nil
}

// checkErasureOption validates the Ceph pool options that enable features which Zeph's erasure pools always have.
func checkErasureOption(p *osdmap.Pool, key, value string) error {
	switch {
	case p.K == 0:
		return fmt.Errorf("%s applies only to erasure pools", key)
	case !slices.Contains([]string{"true", "1", "yes"}, value):
		return fmt.Errorf("%s %q: it is always true", key, value)
	}
	return nil
}

// erasureRule returns the rule that Ceph would create for a profile, with its name and id unset. It also returns the
// CRUSH map to which the rule must be added.
func erasureRule(m *crush.Map, p *status.ErasureProfile) (crush.Rule, *crush.Map, error) {
	tries := int32(max(100, m.Tunables.TotalTries)) // the step overrides the tunable, and must not lower it
	m, root, domain, err := ruleScope(m, p.Root, p.FailureDomain, p.DeviceClass)
	op := crush.OpChooseleafIndep
	if domain == 0 {
		op = crush.OpChooseIndep
	}
	return crush.Rule{Type: crush.Erasure, MinSize: 3, MaxSize: osdmap.MaxShards, Steps: []crush.Step{
		{Op: crush.OpSetChooseleafTries, Arg1: 5}, {Op: crush.OpSetChooseTries, Arg1: tries},
		{Op: crush.OpTake, Arg1: int32(root)}, {Op: op, Arg2: int32(domain)}, {Op: crush.OpEmit},
	}}, m, err
}

func isSameButForTries(a, b crush.Step) bool {
	return a == b || (a.Op == crush.OpSetChooseTries && b.Op == a.Op)
}

// ensureErasureRule adds a profile's rule to the draft, unless an identical rule with that name exists.
func (d *draft) ensureErasureRule(name string, p *status.ErasureProfile) error {
	rule, m, err := erasureRule(d.m.Crush(), p)
	if err != nil {
		return fmt.Errorf("profile %s: %w", p.Name, err)
	}
	old, exists := m.RuleNamed(name)
	switch {
	case !exists:
		rule.Name = name
		return d.addRule(m, rule)
	case old.Type != rule.Type || !slices.EqualFunc(old.Steps, rule.Steps, isSameButForTries):
		return fmt.Errorf("rule %s already exists and does not match profile %s; create another rule "+
			"(zeph crush rule create-erasure RULE %s) and name it with --rule", name, p.Name, p.Name)
	}
	return nil
}

func erasureRuleCreate(_ *view, d *draft, a args) (outcome, error) {
	name, err := a.newRuleName(d.m.Crush())
	if err != nil {
		return outcome{}, err
	}
	p, err := d.profile(cmp.Or(a.text("profile"), defaultProfile))
	if err != nil {
		return outcome{}, err
	}
	text := fmt.Sprintf("rule %s puts each shard on a different %s below %s", name, p.FailureDomain, p.Root)
	return outcome{text: text}, d.ensureErasureRule(name, &p)
}

// removeOwnRule removes the rule that was created along with an erasure pool, once no pool uses it, so that the pool's
// name can be reused with another profile.
func (d *draft) removeOwnRule(removed *osdmap.Pool) error {
	r, ok := d.m.Crush().Rule(removed.Rule)
	if !ok || removed.K == 0 || r.Name != removed.Name || poolWithRule(d.m, r.ID) != "" {
		return nil
	}
	return d.removeRule(r.ID)
}
