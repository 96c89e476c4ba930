package cephcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"zeph/pkg/cli/app"
	"zeph/pkg/cli/cmdline"
	"zeph/pkg/cli/render"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

var cephPoolNames = &cephAnswer{plain: linesOf[string], json: answerFrom("pool ls", func(l *status.Pools) any {
	names := []string{}
	for _, p := range l.Pools {
		names = append(names, p.Name)
	}
	return names
})}

// cephLsPools returns the ids and names of the pools. Its text form has one line per pool, such as "1 demo".
var cephLsPools = &cephAnswer{
	json: answerFrom("pool ls", func(l *status.Pools) any {
		pools := []object{}
		for _, p := range l.Pools {
			pools = append(pools, object{"poolnum": p.ID, "poolname": p.Name})
		}
		return pools
	}),
	plain: func(answer any) string {
		var lines []string
		for _, p := range answer.([]object) {
			lines = append(lines, fmt.Sprintf("%d %s", p["poolnum"], render.Plain(p["poolname"].(string))))
		}
		return strings.Join(lines, "\n")
	},
}

var cephPoolDetails = &cephAnswer{json: answerFrom("pool ls", func(l *status.Pools) any {
	pools := []object{}
	for i := range l.Pools {
		pools = append(pools, poolObject(&l.Pools[i]))
	}
	return pools
})}

func poolObject(p *status.Pool) object {
	apps := object{}
	if p.Application != "" {
		apps[p.Application] = object{}
	}
	kind := 1 // replicated
	if p.Type == "erasure" {
		kind = 3
	}
	return object{
		"pool_id": p.ID, "pool_name": p.Name, "type": kind, "size": p.Size, "min_size": p.MinSize, "crush_rule": p.RuleID, "object_hash": 2,
		"pg_autoscale_mode": cmp.Or(p.Autoscale, "off"), "pg_num": p.PGNum, "pg_placement_num": p.PGPNum,
		"pg_num_target": cmp.Or(p.PGNumTarget, p.PGNum), "pg_placement_num_target": cmp.Or(p.PGPNumTarget, p.PGPNum),
		"flags_names": strings.Join(p.Flags, ","), "last_change": fmt.Sprint(p.Changed), "quota_max_bytes": p.QuotaBytes, "quota_max_objects": p.QuotaCount,
		"erasure_code_profile": "", "stripe_width": 0, "application_metadata": apps,
	}
}

// cephPoolStats lists the pools. The cluster measures client and recovery traffic only in total, so each pool's rates
// are empty, like those of an idle pool in Ceph.
var cephPoolStats = &cephAnswer{json: func(ctx context.Context, q cephQuestion) (any, error) {
	l, err := app.Ask[status.Pools](ctx, q, "pool ls", nil)
	if err == nil {
		l.Pools, err = onlyPool(q, l.Pools, func(p status.Pool) string { return p.Name })
	}
	if err != nil {
		return nil, err
	}
	pools := []object{}
	for _, p := range l.Pools {
		pools = append(pools, object{"pool_name": p.Name, "pool_id": p.ID, "recovery": object{}, "recovery_rate": object{}, "client_io_rate": object{}})
	}
	return pools, nil
}}

// onlyPool returns the pool named on the command line, or all pools if none is named.
func onlyPool[T any](q cephQuestion, pools []T, nameOf func(T) string) ([]T, error) {
	wanted := strings.Join(q.given["POOL"], "")
	if wanted == "" {
		return pools, nil
	}
	if pools = slices.DeleteFunc(pools, func(p T) bool { return nameOf(p) != wanted }); len(pools) == 0 {
		return nil, cmdline.WithAdvice(fmt.Errorf("pool %q does not exist", wanted), "list the pools: zeph pool ls")
	}
	return pools, nil
}

// cephPoolGet returns one property of a pool, or all of them. Its text form has one line per property, such as "size:
// 3".
var cephPoolGet = &cephAnswer{json: func(ctx context.Context, q cephQuestion) (any, error) {
	l, err := app.Ask[status.Pools](ctx, q, "pool get", app.Arguments{"name": q.given["POOL"][0]})
	if err != nil {
		return nil, err
	}
	p := &l.Pools[0]
	all := []property{
		{"size", p.Size}, {"min_size", p.MinSize}, {"pg_num", p.PGNum}, {"pgp_num", p.PGPNum}, {"crush_rule", p.Rule},
		{"pg_autoscale_mode", cmp.Or(p.Autoscale, "off")},
	}
	for _, flag := range []osdmap.PoolFlags{osdmap.PoolNoDelete, osdmap.PoolNoPGChange, osdmap.PoolNoSizeChange, osdmap.PoolNoScrub, osdmap.PoolNoDeepScrub} {
		all = append(all, property{flag.String(), slices.Contains(p.Flags, flag.String())})
	}
	answer := poolProperties{{"pool", p.Name}, {"pool_id", p.ID}}
	wanted := strings.Join(q.given["KEY"], "")
	for _, one := range all {
		if one.name == wanted || wanted == "all" || wanted == "" {
			answer = append(answer, one)
		}
	}
	if len(answer) == 2 {
		return nil, cmdline.WithAdvice(fmt.Errorf("pool %s has no property %q", render.Plain(p.Name), wanted), "to see all: zeph pool get %s", render.Quoted(p.Name))
	}
	return answer, nil
}, plain: func(answer any) string {
	var lines []string
	for _, one := range answer.(poolProperties)[2:] {
		lines = append(lines, fmt.Sprintf("%s: %v", one.name, one.value))
	}
	return strings.Join(lines, "\n")
}}

// poolProperties is an ordered list of properties that marshals as a single JSON object.
type poolProperties []property

type property struct {
	name  string
	value any
}

func (all poolProperties) MarshalJSON() ([]byte, error) {
	o := object{}
	for _, one := range all {
		o[one.name] = one.value
	}
	return json.Marshal(o)
}

var cephRuleNames = &cephAnswer{plain: linesOf[string], json: answerFrom("crush rule ls", func(l *status.Rules) any {
	names := []string{}
	for _, r := range l.Rules {
		names = append(names, r.Name)
	}
	return names
})}

// cephRules returns one rule or all of them, in the JSON format of a CRUSH map.
var cephRules = &cephAnswer{plain: alwaysJSON, json: func(ctx context.Context, q cephQuestion) (any, error) {
	m, err := q.Map(ctx)
	if err != nil {
		return nil, err
	}
	var dump struct{ Rules []object }
	if err := json.Unmarshal(m.Crush().Dump(), &dump); err != nil {
		return nil, err
	}
	if len(q.given["RULE"]) == 0 {
		return dump.Rules, nil
	}
	wanted := q.given["RULE"][0]
	for _, r := range dump.Rules {
		if r["rule_name"] == wanted {
			return r, nil
		}
	}
	return nil, cmdline.WithAdvice(fmt.Errorf("rule %q does not exist", wanted), "list the rules: zeph crush rule ls")
}}
