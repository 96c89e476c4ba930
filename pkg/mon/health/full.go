package health

import (
	"fmt"
	"strings"

	"zeph/pkg/mon/soft"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/units"
)

// fullCheck fills in c with the OSDs at the given fullness level. The how argument is the text that describes this
// level in the message.
func fullCheck(v *soft.View, level soft.Fullness, how string, c status.Check) *status.Check {
	var ids []osdmap.OSDID
	var d details
	for _, id := range v.SortedOSDs() {
		s := v.OSDs[id]
		if v.Fullness(s) == level {
			ids = append(ids, id)
			d.add("%s has used %s %% of %s", withHost(v, id), status.Share(s.Beacon.Used, s.Beacon.Size).Percent(), units.SizeText(s.Beacon.Size))
		}
	}
	if len(ids) == 0 {
		return nil
	}
	c.Summary, c.Detail = aboutOSDs(ids, "is "+how, "are "+how), d.list()
	c.Next = []string{
		"zeph osd df",
		"delete data that you do not need; deletes still work",
		"add OSDs; data will rebalance onto them",
		fmt.Sprintf("if %v is fuller than the others, see what balancing would gain: zeph balancer eval", ids[0]),
	}
	return &c
}

func checkFull(v *soft.View) *status.Check {
	return fullCheck(v, soft.Full, "full", status.Check{Code: "OSD_FULL", Severity: status.Err,
		Why: "writes that need space are rejected across the whole cluster until space is freed"})
}

func checkBackfillFull(v *soft.View) *status.Check {
	return fullCheck(v, soft.BackfillFull, "too full for backfill", status.Check{Code: "OSD_BACKFILLFULL", Severity: status.Warn,
		Why: "backfill to these OSDs is paused; once an OSD is full, all writes that need space are rejected"})
}

func checkNearFull(v *soft.View) *status.Check {
	return fullCheck(v, soft.NearFull, "nearly full", status.Check{Code: "OSD_NEARFULL", Severity: status.Warn,
		Why: "once any OSD is full, all writes that need space are rejected"})
}

func checkPoolFull(v *soft.View) *status.Check {
	c := &status.Check{Code: "POOL_FULL", Severity: status.Warn, Why: "writes to a pool that has reached its quota are rejected"}
	var first osdmap.Pool
	var d details
	for p := range v.Map.Pools() {
		if p.Flags&(osdmap.PoolFullQuota|osdmap.PoolFull) == 0 {
			continue
		}
		if d.all == 0 {
			first = p
		}
		u := v.PoolUse(&p)
		d.add("pool %s holds %s in %s; its quota is %s", p.Name, units.SizeText(u.Bytes), units.CountText(int(u.Objects), "object"), quotaText(&p.Quota))
	}
	if d.all == 0 {
		return nil
	}
	c.Summary, c.Detail = fmt.Sprintf("pool %s has reached its quota", first.Name), d.list()
	if d.all > 1 {
		c.Summary = fmt.Sprintf("%d pools have reached their quotas", d.all)
	}
	raise := "zeph pool quota " + shellWord(first.Name)
	if first.Quota.MaxBytes > 0 {
		raise += " --bytes " + strings.ReplaceAll(units.SizeText(2*min(first.Quota.MaxBytes, 1<<61)), " ", "")
	}
	if first.Quota.MaxObjects > 0 {
		raise += fmt.Sprintf(" --objects %d", 2*min(first.Quota.MaxObjects, 1<<61))
	}
	c.Next = []string{"zeph df", "delete objects; deletes still work", "or raise the quota, for example by doubling it: " + raise}
	return c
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
