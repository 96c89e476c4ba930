package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/status"
)

func checkRedundancy(v *softstate.View) *check {
	c := &check{Code: "POOL_NO_REDUNDANCY", Severity: status.Warn, Why: "a single disk failure would destroy the only copy of some objects"}
	first := ""
	var d details
	for p := range v.Map.Pools() {
		if p.Size == 1 {
			first = cmp.Or(first, p.Name)
			d.add("pool %s has size 1", p.Name)
		}
	}
	c.Next = []advice{run("zeph pool ls")}
	if d.all > 0 {
		c.Summary = fmt.Sprintf("pool %s has only one copy of each object", first)
		c.Next = append(c.Next, say("increase the pool's size").run("zeph pool set %s size 3", shellWord(first)))
	}
	if d.all > 1 {
		c.Summary = fmt.Sprintf("%d pools have only one copy of each object", d.all)
	}
	for p := range v.Map.Pools() {
		if p.MinSize != p.K || p.Size == p.K+1 { // with one parity shard, min_size k is the default
			continue
		}
		if d.all == 0 {
			c.Summary = fmt.Sprintf("pool %s may acknowledge writes that have no parity", p.Name)
			c.Why = "a write to a PG with only k shards is lost if one more disk fails"
		}
		d.add("pool %s has min_size %d, which equals k", p.Name, p.MinSize)
		if len(c.Next) <= maxDetails {
			c.Next = append(c.Next, say("raise min_size").run("zeph pool set %s min_size %d", shellWord(p.Name), p.K+1))
		}
	}
	if d.all == 0 {
		return nil
	}
	c.Detail = d.list()
	return c
}

// checkPGPNum finds pools whose pgp_num is below their pg_num and is not being raised.
func checkPGPNum(v *softstate.View) *check {
	c := &check{
		Code: "SMALLER_PGP_NUM", Severity: status.Warn, Next: []advice{run("zeph pool ls")},
		Why: "the PGs beyond pgp_num stay on the OSDs of the PGs that they were split from, so they do not spread the data more evenly",
	}
	var d details
	for p := range v.Map.Pools() {
		if p.PGPNum >= p.PGNum || p.Resizing() {
			continue
		}
		c.Summary = fmt.Sprintf("pool %s has pg_num %d, but pgp_num %d", p.Name, p.PGNum, p.PGPNum)
		d.add("%s", c.Summary)
		if len(c.Next) <= maxDetails {
			c.Next = append(c.Next, say("raise pgp_num, which moves data").
				run("zeph pool set %s pgp_num %d", shellWord(p.Name), p.PGNum))
		}
	}
	if d.all == 0 {
		return nil
	}
	c.Detail = d.list()
	if d.all > 1 {
		c.Summary = fmt.Sprintf("%d pools have a pgp_num below their pg_num", d.all)
	}
	return c
}

func checkResizes(v *softstate.View) *check {
	c := &check{
		Code: "POOL_RESIZE_WAITS", Severity: status.Warn, Next: []advice{run("zeph status")},
		Why: "the data is not spread over the OSDs as planned until the resize has finished",
	}
	var d details
	for _, r := range v.Resizes() {
		if r.Waits == "" || time.Duration(r.Seconds)*time.Second < v.Settings.ResizePatience {
			continue
		}
		c.Summary = fmt.Sprintf("the resize of pool %s waits %s", r.Pool, r.Waits)
		d.add("pool %s: %s; no step for %s, waits %s", r.Pool, r.Progress(), units.SecondsText(r.Seconds), r.Waits)
		next := say("find the PGs that are not clean").run("zeph pg ls")
		if r.Next != "" {
			next = run("%s", strings.Replace(r.Next, "POOL", shellWord(r.Pool), 1))
		}
		if !slices.ContainsFunc(c.Next, next.isSame) && len(c.Next) <= maxDetails {
			c.Next = append(c.Next, next)
		}
	}
	if d.all == 0 {
		return nil
	}
	c.Detail = d.list()
	if d.all > 1 {
		c.Summary = fmt.Sprintf("the resizes of %d pools make no progress", d.all)
	}
	return c
}

func checkTooFewPGs(v *softstate.View) *check {
	c := &check{
		Code: "POOL_TOO_FEW_PGS", Severity: status.Warn, Next: []advice{run("zeph pool autoscale-status")},
		Why: "a few large PGs fill the OSDs unevenly, and only a few OSDs can work on their recovery",
	}
	var d details
	for _, a := range v.TooFewPGs(softstate.AutoscaleWarn) {
		c.Summary = fmt.Sprintf("pool %s has %s, and should have %d", a.Name, units.CountText(int(a.PGNum), "PG"), a.Ideal)
		d.add("%s: %s", c.Summary, a.Reason)
		if len(c.Next) <= maxDetails {
			c.Next = append(c.Next, run("zeph pool set %s pg_num %d", shellWord(a.Name), a.Ideal))
		}
	}
	if d.all == 0 {
		return nil
	}
	c.Detail = d.list()
	if d.all > 1 {
		c.Summary = fmt.Sprintf("%d pools have too few PGs", d.all)
	}
	return c
}
