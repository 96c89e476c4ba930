package pg

// tick repeats everything that waits for an answer. A late tick only delays it (16.2).
func (pg *PG) tick() {
	if pg.removed || pg.m == nil {
		return
	}
	if pg.pri != nil {
		pg.pri.queue.expireWaiting()
		pg.pri.queue.writer.resendWrites()
		pg.pri.queue.writer.completeWrites()
		pg.advance()
		pg.sendActivations()
		pg.pri.recovery.tick()
		pg.readStats()
		pg.pri.queue.runAll()
		pg.pri.scrub.tick()
		return
	}
	if pg.rep == nil {
		return
	}
	if pg.now.Mono >= pg.rep.lastAnnounced+announceRepeats*pg.settings.Repeat {
		pg.announce()
	}
	pg.rep.scrubGrant.expire()
	if pg.rep.recoveryGrant.expire() {
		pg.sometimes("pg releases a reservation that is not renewed")
	}
}

// afterEvent continues work that the event may have made possible.
func (pg *PG) afterEvent() {
	if pg.m == nil {
		return
	}
	pg.bounds.prune()
	if pg.pri == nil {
		return
	}
	if pg.pri.phase >= activating {
		pg.pri.lease.renew()
	}
	pg.awaitOlderLeases()
	pg.pri.queue.afterEvent()
	if pg.isActive() {
		pg.pri.recovery.proceed()
	}
	pg.sendHistory()
}
