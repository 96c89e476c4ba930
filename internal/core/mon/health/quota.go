package health

import (
	"fmt"
	"strings"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

func checkPoolFull(v *softstate.View) *check {
	c := &check{Code: "POOL_FULL", Severity: status.Warn, Why: "writes to a pool that has reached its quota are rejected"}
	var first osdmap.Pool
	var stored uint64 // bytes stored in the first full pool found
	var d details
	for p := range v.Map.Pools() {
		if p.Flags&(osdmap.PoolFullQuota|osdmap.PoolFull) == 0 {
			continue
		}
		u := v.QuotaUse(&p)
		if d.all == 0 {
			first, stored = p, u.Stored()
		}
		d.add("%s", poolUseText(&p, &u))
	}
	if d.all == 0 {
		return nil
	}
	c.Summary, c.Detail = fmt.Sprintf("pool %s has reached its quota", first.Name), d.list()
	if d.all > 1 {
		c.Summary = fmt.Sprintf("%d pools have reached their quotas", d.all)
	}
	c.Next = []advice{run("zeph df"), say("delete objects; deletes still work"),
		say("or raise the quota, for example by doubling it").run("%s", raiseQuota(&first, stored))}
	c.Next = append(c.Next, gcAdvice(shellWord(first.Name)))
	return c
}

// checkPoolNearFull finds pools that are close to their quota, or would be if omap data counted against the quota.
func checkPoolNearFull(v *softstate.View) *check {
	c := &check{Code: "POOL_NEAR_FULL", Severity: status.Warn, Why: "writes to a pool are rejected once it reaches its quota"}
	isNear := func(used, limit uint64) bool {
		percent := v.Settings.QuotaWarning
		return percent > 0 && limit > 0 && used >= limit/100*percent+limit%100*percent/100
	}
	var d details
	for p := range v.Map.Pools() {
		if p.Quota == (osdmap.Quota{}) || p.Flags&osdmap.PoolFullQuota != 0 {
			continue
		}
		u := v.QuotaUse(&p)
		text, summary, raise := poolUseText(&p, &u), "is close to its quota", "delete objects, or raise the quota"
		switch {
		case v.OmapWouldFill(&p, &u):
			text += fmt.Sprintf(", but an older release set that quota, so %s of omaps do not count yet", units.SizeText(u.OmapBytes))
			summary, raise = "would be full or nearly full if its quota counted omaps", "set a quota that leaves room for the omaps"
		case !isNear(u.Stored(), p.Quota.MaxBytes) && !isNear(u.Objects, p.Quota.MaxObjects):
			continue
		}
		if d.all == 0 {
			c.Summary = fmt.Sprintf("pool %s %s", p.Name, summary)
			c.Next = []advice{run("zeph df"), say("%s", raise).run("%s", raiseQuota(&p, u.Stored()))}
			c.Next = append(c.Next, gcAdvice(shellWord(p.Name)))
		}
		d.add("%s", text)
	}
	if d.all == 0 {
		return nil
	}
	c.Detail = d.list()
	if d.all > 1 {
		c.Summary = fmt.Sprintf("%d pools are close to their quotas", d.all)
	}
	return c
}

// poolUseText compares a pool's usage with its quota.
func poolUseText(p *osdmap.Pool, u *softstate.Use) string {
	return fmt.Sprintf("pool %s holds %s in %s; its quota is %s",
		p.Name, units.SizeText(u.Stored()), units.CountText(int(u.Objects), "object")+status.WithChunks, quotaText(&p.Quota))
}

// raiseQuota returns a command that raises a pool's quota. The new limit is the old one, doubled as many times as
// needed to exceed the stored bytes.
func raiseQuota(p *osdmap.Pool, stored uint64) string {
	raise := "zeph pool quota " + shellWord(p.Name)
	if p.Quota.MaxBytes > 0 {
		bytes := 2 * min(p.Quota.MaxBytes, 1<<61)
		for bytes <= min(stored, 1<<61) {
			bytes *= 2
		}
		raise += " --bytes " + strings.ReplaceAll(units.SizeText(bytes), " ", "")
	}
	if p.Quota.MaxObjects > 0 {
		raise += fmt.Sprintf(" --objects %d", 2*min(p.Quota.MaxObjects, 1<<61))
	}
	return raise
}

// quotaText describes a pool's quota limits.
func quotaText(q *osdmap.Quota) string {
	switch {
	case q.MaxBytes > 0 && q.MaxObjects > 0:
		return fmt.Sprintf("%s and %s", units.SizeText(q.MaxBytes), units.CountText(int(q.MaxObjects), "object"))
	case q.MaxBytes > 0:
		return units.SizeText(q.MaxBytes)
	}
	return units.CountText(int(q.MaxObjects), "object")
}
