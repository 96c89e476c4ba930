package pg

import (
	"testing"

	"zeph/internal/core"
	"zeph/internal/core/sched"
	"zeph/pkg/wire"
)

// newPace returns the pace of a PG without other members, on an OSD without clients.
func newPace(s Settings) *scheduledPace {
	e := newEnv(Config{Settings: s, Sched: &sched.Scheduler{Profile: sched.Profiles[0]}}, &wire.PGInterval{})
	return &scheduledPace{turns: turns{env: e, group: &group{env: e}}}
}

// TestWorkWaitsForTheClientsTurn checks that background work is woken when the turn ends, by a single timer.
func TestWorkWaitsForTheClientsTurn(t *testing.T) {
	p := newPace(Settings{IdleDepth: 32})
	if !p.mayStart() {
		t.Error("recovery waits without clients")
	}
	p.cfg.Sched.Begin(0, 0)
	turn := p.cfg.Sched.Turn()
	first, second := p.mayStart(), p.mayStart()
	if first || second || len(p.host.effects) != 1 || p.host.effects[0].(core.SetTimer).At != turn {
		t.Errorf("in the clients' turn: effects %v", p.host.effects)
	}
	if p.now.Mono = turn; !p.mayStart() {
		t.Error("recovery waits after the clients' turn")
	}
}

// TestBudgetApplies checks when recovery has a budget.
func TestBudgetApplies(t *testing.T) {
	for _, test := range []struct {
		name     string
		settings Settings
		clients  bool
		want     int64 // pushes per second
	}{
		{"by default", Settings{IdleDepth: 32}, true, 0},
		{"a limit", Settings{IdleDepth: 32, RecoveryRate: 900}, true, 900},
		{"a limit without clients", Settings{IdleDepth: 32, RecoveryRate: 900}, false, 0},
		{"a low limit without clients", Settings{IdleDepth: 32, RecoveryRate: 9, LimitIdle: true}, false, 72},
	} {
		p := newPace(test.settings)
		if test.clients {
			p.cfg.Sched.Begin(0, 0)
		}
		if p.refill(); p.cfg.Sched.Budget.Rates().Pushes != test.want {
			t.Errorf("%s: %d pushes a second, expected %d", test.name, p.cfg.Sched.Budget.Rates().Pushes, test.want)
		}
	}
}

func TestFixedPaceIsFasterWithoutClients(t *testing.T) {
	for _, test := range []struct {
		busy bool
		want int64 // pushes per second
	}{{true, 500}, {false, 4000}} {
		p := fixedPace{env: newPace(Settings{Busy: test.busy}).env}
		p.refill()
		if got := p.budget.Rates().Pushes; got != test.want {
			t.Errorf("busy: %v: %d pushes a second, expected %d", test.busy, got, test.want)
		}
	}
}

// TestSlowTransferShrinksWindow checks that a slow disk does not get more transfers than it can finish before they are
// sent again.
func TestSlowTransferShrinksWindow(t *testing.T) {
	p := newPace(Settings{IdleDepth: 128})
	for range 100 {
		p.transferred(4<<10, 0)
	}
	p.now.Mono = 2 * p.settings.Repeat
	for _, size := range []uint64{4 << 10, 4 << 20} {
		if p.transferred(size, 0); p.transfersAtOnce() != p.settings.RecoveryOps {
			t.Errorf("%d at once after a slow transfer of %d bytes", p.transfersAtOnce(), size)
		}
	}
}

// TestTransferBytes checks that large objects do not double the memory that recovery uses on the receiving OSD.
func TestTransferBytes(t *testing.T) {
	p := newPace(Settings{IdleDepth: 128, TransferBytes: 16 << 20})
	if n := p.transfersAtOnce(); n != 4 {
		t.Errorf("%d at once before the first transfer", n)
	}
	for size, want := range map[uint64]int{2 << 20: 8, 4 << 20: 4, 1 << 30: 4} {
		if p.transferred(size, 0); p.transfersAtOnce() != want {
			t.Errorf("%d at once after an object of %d bytes, expected %d", p.transfersAtOnce(), size, want)
		}
	}
}

// TestIdleWindow checks that full-speed recovery limits the bytes in flight, and that it starts transfers in groups
// only when the concurrency limit is high.
func TestIdleWindow(t *testing.T) {
	for _, test := range []struct {
		size             uint64
		atOnce, refillAt int
	}{{4 << 10, 128, 96}, {200 << 10, 40, 30}, {4 << 20, 8, 8}} {
		p := newPace(Settings{IdleDepth: 128})
		for range 1000 {
			p.transferred(test.size, 0)
		}
		if got := p.transfersAtOnce(); got != test.atOnce {
			t.Errorf("%d bytes: %d at once, expected %d", test.size, got, test.atOnce)
		}
		if p.waitsForGroup(test.refillAt) || test.refillAt < test.atOnce && !p.waitsForGroup(test.refillAt+1) {
			t.Errorf("%d bytes: new transfers do not start when %d are left", test.size, test.refillAt)
		}
	}
}

// TestSmallObjectsForClientsGoFirst checks that recovery pauses after a client has waited for a small object behind large
// ones, and only then.
func TestSmallObjectsForClientsGoFirst(t *testing.T) {
	const waited = sched.Round / 4
	for background, pauses := range map[int]bool{4 << 10: false, 4 << 20: true} {
		p := newPace(Settings{IdleDepth: 128})
		p.cfg.Sched.Begin(0, 0)
		p.cfg.Sched.Background(0, background)
		p.now.Mono = waited
		if p.pulledForClient(4<<10, 0); p.mayStart() == pauses {
			t.Errorf("objects of %d bytes: recovery continues: %v", background, pauses)
		}
		p.now.Mono = 3 * waited
		if p.cfg.Sched.Advance(p.now.Mono); !p.mayStart() {
			t.Errorf("objects of %d bytes: the pause does not end", background)
		}
	}
}

// TestBatchesGrowWhileNothingDiffers checks that a limit on copying does not slow down a backfill that only compares.
func TestBatchesGrowWhileNothingDiffers(t *testing.T) {
	p := newPace(Settings{IdleDepth: 128, RecoveryRate: 20})
	p.cfg.Sched.Begin(0, 0)
	p.refill()
	copies := p.batchLimits().objects
	for range 10 {
		p.compared(p.batchLimits().objects, 0)
	}
	if got, want := p.batchLimits().objects, idleFactor*p.settings.Batch; got != want {
		t.Errorf("a batch has %d objects while none differs, expected %d", got, want)
	}
	if p.compared(100, 100); p.batchLimits().objects != copies {
		t.Errorf("a batch has %d objects after all have differed, expected %d", p.batchLimits().objects, copies)
	}
}

// TestClientsLeaveNoDebt checks that only background transfers use up the budget that the OSD's PGs share.
func TestClientsLeaveNoDebt(t *testing.T) {
	for _, client := range []bool{false, true} {
		p := newPace(Settings{IdleDepth: 128, RecoveryBytes: 1 << 20, LimitIdle: true})
		p.refill()
		if p.spend(1<<30, client); p.mayStart() != client {
			t.Errorf("for a client: %v; recovery continues: %v", client, !client)
		}
	}
}

// TestBatchesUnderALightLoad checks that only light clients make backfill copy a large object alone, and in parts.
func TestBatchesUnderALightLoad(t *testing.T) {
	p := newPace(Settings{IdleDepth: 128})
	if got := p.batchLimitsFor(1); got != p.batchLimits() {
		t.Errorf("without clients: %+v", got)
	}
	p.cfg.Sched.Begin(0, 0)
	want := batchLimits{objects: 32, bytes: 1 << 20, transfers: 32, partBytes: 1 << 20}
	if got := p.batchLimitsFor(1); got != want {
		t.Errorf("with a client: %+v, expected %+v", got, want)
	}
	for range 10 {
		p.compared(1, 0)
	}
	if got := p.batchLimitsFor(1).bytes; got != p.batchLimits().bytes {
		t.Errorf("a batch has only %d bytes while nothing differs", got)
	}
	p.iv.Size = 3
	if got := p.batchLimitsFor(1); got != p.batchLimits() {
		t.Errorf("with a replica missing: %+v", got)
	}
	p.iv.Size, p.cfg.Disk = 0, &sched.Disk{Latency: sched.Round / 100}
	if got := p.batchLimitsFor(1); got != p.batchLimits() {
		t.Errorf("on a hard disk: %+v", got)
	}
}

// TestWorkWaitsForPeering checks that background work is woken once the PGs have had time to peer.
func TestWorkWaitsForPeering(t *testing.T) {
	p := newPace(Settings{IdleDepth: 32})
	p.now.Mono = sched.Round / 2
	p.cfg.Sched.NotePeering(p.now.Mono)
	if !p.mayStart() {
		t.Error("recovery waits without clients")
	}
	p.cfg.Sched.Begin(p.now.Mono, 0)
	if p.mayStart() || len(p.host.effects) != 1 {
		t.Fatalf("during peering: effects %v", p.host.effects)
	}
	p.now.Mono = p.host.effects[0].(core.SetTimer).At
	if !p.mayStart() {
		t.Error("recovery waits after its timer")
	}
}

func TestLoadOf(t *testing.T) {
	const balanced, clients, recovery = 0, 1, 2
	const tenth = sched.Round / 10
	for _, test := range []struct {
		profile int
		want    load
	}{
		{balanced, load{level: loadIdle}},
		{balanced, load{level: loadModerate, turn: tenth, isLight: true}},
		{balanced, load{level: loadModerate, turn: 4 * tenth}},
		{balanced, load{level: loadContended, turn: 5 * tenth}},
		{balanced, load{level: loadPaused, turn: sched.Round}},
		{clients, load{level: loadContended, turn: 5 * tenth, isLight: true}},
		{recovery, load{level: loadModerate, turn: tenth}},
	} {
		p := newPace(Settings{IdleDepth: 32})
		p.cfg.Sched.Profile = sched.Profiles[test.profile]
		if got := p.host.loadOf(test.want.turn); got != test.want {
			t.Errorf("profile %s: %+v, expected %+v", p.cfg.Sched.Profile.Name, got, test.want)
		}
	}
}
