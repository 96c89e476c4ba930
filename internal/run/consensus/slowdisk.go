package consensus

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// Going silent helps only if a majority can do better without this member (protocol 14.5). A member whose write is slow
// therefore asks the other voters how fast their disks are. The replies affect only timeouts, never what raft decides.

const (
	// slowerBy is how many times slower than the others' writes a write must be before its member goes silent.
	slowerBy = 3
	// maxHangFactor times HangAfter is the longest write that a member tolerates, unless it is the only voter.
	maxHangFactor = 10
	// forever is the write time of a member that is unreachable or cannot write.
	forever = time.Duration(math.MaxInt64)
)

// diskSpeed describes a member's recent writes. The zero value means that they are fast.
type diskSpeed struct {
	latest    time.Duration // duration of the last write, or age of the current one if that is longer
	sustained time.Duration // what two consecutive writes have both taken, so that a single pause does not count
}

// peerDisks holds what the other voters have last reported about their disks.
type peerDisks struct {
	mu     sync.Mutex
	speeds map[raft.ServerID]diskSpeed // without the members that have not replied to their latest request
	asked  map[raft.ServerID]bool      // members with a request in flight
	calls  sync.WaitGroup
}

// otherVoters returns the voters except this member, and the size of a majority of all voters.
func (n *Node) otherVoters() (others []raft.Server, majority int) {
	voters := 0
	for _, s := range n.servers() {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if string(s.ID) != n.cfg.id() {
			others = append(others, s)
		}
	}
	return others, voters/2 + 1
}

// fastest returns the time within which count of the members are known to write, or forever if there are too few.
func (p *peerDisks) fastest(count int, members []raft.Server, measure func(diskSpeed) time.Duration) time.Duration {
	if count == 0 {
		return 0
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	var times []time.Duration
	for _, s := range members {
		if speed, hasReplied := p.speeds[s.ID]; hasReplied {
			times = append(times, measure(speed))
		}
	}
	if count > len(times) {
		return forever
	}
	slices.Sort(times)
	return times[count-1]
}

// hung reports whether this member must stay silent because of its disk.
func (n *Node) hung() bool {
	timer := n.store.writeTimer
	return timer.hung(n.cfg.HangAfter) && timer.hung(n.hangLimit())
}

// hangLimit returns how long a write may take before this member goes silent, provided that it exceeds HangAfter.
func (n *Node) hangLimit() time.Duration {
	others, majority := n.otherVoters()
	if len(others) == 0 {
		return forever
	}
	theirs := n.peerDisks.fastest(majority, others, func(s diskSpeed) time.Duration { return s.latest })
	if longest := maxHangFactor * n.cfg.HangAfter; theirs > longest/slowerBy {
		return longest
	}
	return slowerBy * theirs
}

// electionTimeout returns how long an election may take on the current disks. The candidate stores its term and its
// vote, and then each voter does the same. Voters that are unreachable or hung cast no vote, so they do not count.
func (n *Node) electionTimeout() time.Duration {
	others, majority := n.otherVoters()
	longest := maxHangFactor * n.cfg.HangAfter
	voter := n.peerDisks.fastest(majority-1, others, func(s diskSpeed) time.Duration {
		if s.latest > longest {
			return forever
		}
		return s.sustained
	})
	slowest := n.store.writeTimer.speed().sustained
	if voter != forever { // otherwise no majority can vote, and more time would only delay the next attempt
		slowest = max(slowest, voter)
	}
	if slowest < n.cfg.campaign()/8 {
		return n.cfg.campaign()
	}
	return n.cfg.campaign() + 4*min(slowest, longest)
}

// adaptToDisks keeps the knowledge of the other disks current while it matters, and fits the election timeout to it.
func (n *Node) adaptToDisks() {
	age := n.store.writeTimer.age()
	mayGoSilent := age >= n.cfg.HangAfter/5 && age <= maxHangFactor*n.cfg.HangAfter
	if mayGoSilent || n.raft.State() == raft.Candidate {
		n.askAboutDisks()
	}
	cfg := n.raft.ReloadableConfig()
	if timeout := n.electionTimeout(); timeout != cfg.ElectionTimeout {
		cfg.ElectionTimeout = timeout
		if err := n.raft.ReloadConfig(cfg); err != nil {
			n.cfg.Log.Warn("cannot change the election timeout", "err", err)
		}
	}
}

// slowWrite returns how long this member's writes take if that is worth a warning, and otherwise 0. A single write
// counts only while it is in progress, and much later than HangAfter, because any busy machine pauses now and then.
func (n *Node) slowWrite() time.Duration {
	if age := n.store.writeTimer.age(); age > maxHangFactor*n.cfg.HangAfter {
		return age.Truncate(n.cfg.HangAfter)
	}
	if sustained := n.store.writeTimer.speed().sustained; sustained > n.cfg.HangAfter {
		return sustained.Round(n.cfg.HangAfter / 5)
	}
	return 0
}

// announceSlowWrite tells Config.SlowDisk and the log about a change of slowWrite.
func (n *Node) announceSlowWrite() {
	was, now := n.announcedWrite, n.slowWrite()
	if now == was {
		return
	}
	n.announcedWrite = now
	if n.cfg.SlowDisk != nil {
		n.cfg.SlowDisk(now)
	}
	switch {
	case was == 0:
		n.cfg.Log.Warn("the disk with the monitor's log is slow", "commit", now)
	case now == 0:
		n.cfg.Log.Info("the disk with the monitor's log is no longer slow")
	}
}

// askAboutDisks asks the other voters in the background, with at most one request in flight to each.
func (n *Node) askAboutDisks() {
	others, _ := n.otherVoters()
	p := &n.peerDisks
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range others {
		if p.asked[s.ID] {
			continue
		}
		p.asked[s.ID] = true
		p.calls.Go(func() {
			speed, hasReplied := n.askAboutDisk(s)
			p.mu.Lock()
			defer p.mu.Unlock()
			if hasReplied {
				p.speeds[s.ID] = speed
			} else {
				delete(p.speeds, s.ID)
			}
			delete(p.asked, s.ID)
		})
	}
}

// askAboutDisk bypasses the transport, because silent members ask and reply too, and a reply must not count as contact.
func (n *Node) askAboutDisk(s raft.Server) (speed diskSpeed, hasReplied bool) {
	ctx, cancel := context.WithTimeout(n.transport.done, n.cfg.patience())
	defer cancel()
	to := core.Member{Name: nameOf(string(s.ID)), ID: string(s.ID), Addr: string(s.Address)}
	_, b, err := n.cfg.Call(ctx, to, wire.Control, &wire.LogCall{Kind: kindDisk}, appendBool(nil, n.isLeader()))
	r := &reader{b: b}
	id := r.bytes(maxName)
	speed = diskSpeed{latest: r.duration(), sustained: r.duration()}
	return speed, err == nil && r.end() == nil && string(id) == string(s.ID)
}

// serveDisk replies to askAboutDisk.
func (n *Node) serveDisk(request []byte) (*wire.LogReply, []byte, error) {
	r := &reader{b: request}
	isFromLeader := r.bool()
	if err := r.end(); err != nil {
		return nil, nil, wire.Malformed.Errorf("%v", err)
	}
	if isFromLeader {
		select {
		case n.diskTests <- struct{}{}:
		default:
		}
	}
	speed := n.store.writeTimer.speed()
	b := appendBytes(nil, []byte(n.cfg.id()))
	return new(wire.LogReply), appendNumbers(b, uint64(speed.latest), uint64(speed.sustained)), nil
}

// testDisk makes an empty write when the leader's write is slow. A follower gets an entry only after the leader has
// stored it, so it would otherwise learn too late that its own disk is no better, or has recovered.
func (n *Node) testDisk() {
	timer := n.store.writeTimer
	var tested time.Time
	for {
		select {
		case <-n.stopping:
			return
		case <-n.diskTests:
		}
		// A test delays the leader's entry, so a disk that has just been slow is not tested.
		seemsFast := timer.speed().latest < n.cfg.HangAfter/slowerBy && time.Since(tested) > 2*n.cfg.HangAfter
		isStale := timer.sinceBegin() > 2*maxHangFactor*n.cfg.HangAfter
		if !timer.isRunning() && (seemsFast || isStale) {
			tested = time.Now()
			_ = n.store.write(func(*bbolt.Tx, *bounds) error { return nil }) // a failed write never returns
		}
	}
}
