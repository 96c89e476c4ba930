package mon

import (
	"zeph/internal/core"
	"zeph/internal/core/compat"
	"zeph/pkg/wire"
)

// Monitors reject the releases that are too old (protocol 20.6). Only a quorum may turn away OSDs and clients, which
// give up at a rejection: a monitor that was upgraded too early must not stop a cluster that runs without it.

// rejectTooOld rejects a request from a monitor or client that is too old, and reports whether it did. A quorum gives a
// client its maps and tickets, because it would retry those requests silently. OSDs are left to the leader.
func (c *Core) rejectTooOld(a asker, ev *core.Received) bool {
	if ev.TooOld == nil || a.entity.Kind() == wire.OSD {
		return false
	}
	if a.entity.Kind() == wire.Client && ev.Type == wire.TypeGetMaps && c.leader.IsZero() {
		c.fail(a, c.noLeader()) // the map may be stale, and an old client would not ask another monitor
		return true
	}
	isSilent := ev.Type == wire.TypeGetMaps || ev.Type == wire.TypeTicket
	if a.entity.Kind() == wire.Client && (isSilent || c.leader.IsZero()) {
		return false
	}
	c.fail(a, compat.Rejection(ev.TooOld))
	return true
}

// checkRelease reports whether a booting OSD's release is supported. If not, it rejects the boot, and the OSD exits.
func (l *leader) checkRelease(a asker, protocol uint32, software string) bool {
	err := compat.CheckRelease(a.entity, protocol, software)
	if err != nil {
		l.c.fail(a, compat.Rejection(err))
	}
	return err == nil
}

// checkRunningRelease is checkRelease for an OSD that has stayed up while the monitors were upgraded. Such an OSD
// ignores the rejection of a beacon, so it is also marked down, which makes it boot again.
func (l *leader) checkRunningRelease(a asker, b *wire.Beacon) bool {
	err := compat.CheckRelease(a.entity, b.Protocol, b.Software)
	if err != nil {
		l.c.fail(a, compat.Rejection(err))
		l.enqueue(&markDown{osd: b.OSD, gid: b.GID, why: err.Error()}, gathered)
	}
	return err == nil
}
