package faults

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/chaos/watch"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/zephtest"
)

// testPhase returns a Phase with a journal, and with a watcher that does not poll by itself.
func testPhase(t *testing.T, c Config) *Phase {
	file, err := record.CreateLines(filepath.Join(t.TempDir(), record.FaultsFile))
	must(t, err)
	t.Cleanup(func() { file.Close() })
	began := time.Now()
	now := func() time.Duration { return time.Since(began) }
	c.Journal, c.Watch = NewJournal(file, now, t.Logf), watch.New(c.Target, c.Operator, c.Scenario, now, file)
	return New(c)
}

// hooked is a target that calls functions instead of injecting and undoing faults.
type hooked struct {
	targets.Target
	do, undo func()
}

func (h hooked) Inject(context.Context, fault.Fault) error { h.do(); return nil }
func (h hooked) Undo(context.Context, fault.Fault) error   { h.undo(); return nil }
func (h hooked) Mend(context.Context) error                { h.undo(); return nil }

// An OSD's moved bytes count even if its process ends before the next regular poll.
func TestLastMovedBytesCount(t *testing.T) {
	t.Parallel()
	const objects, size = 32, 1000
	for _, end := range []string{"kill", "slow kill", "undo", "final undo"} {
		t.Run(end, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			c, target := zephtest.Start(t, 1, 4), &hooked{do: func() {}}
			conn, pool := c.Client(), c.Pool("data")
			c.Command(nil, "flag set", client.Args{"flag": "nodown"}) // an OSD that is marked down is not asked
			for i := range objects {
				_, err := pool.WriteAt(ctx, fmt.Sprint(i), 0, make([]byte, size))
				must(t, err)
			}
			b := testPhase(t, Config{Scenario: &scenario.Scenario{}, Target: target, Operator: conn})
			w := b.watch.(*watch.Watcher)
			counted := func() uint64 { n, _ := w.Moved(nil, nil, nil); return n }
			osds := []string{"osd.0", "osd.1", "osd.2", "osd.3"}
			b.tracker.countMoved(ctx, osds) // the first reply is the baseline

			var want uint64
			move := sync.OnceFunc(func() {
				c.Command(nil, "osd out", client.Args{"id": "3", "yes": "true"})
				for ; want == 0; want = movedBy(ctx, t, conn, len(osds)) {
					must(t, lab.Sleep(ctx, countInterval))
				}
			})
			kill := sync.OnceFunc(func() {
				for _, name := range osds {
					c.Kill(name)
				}
			})
			// Each OSD is killed only when all of them have been counted, or have had their chance.
			var arrived sync.WaitGroup
			arrived.Add(len(osds))
			killAll := func() { arrived.Done(); arrived.Wait(); kill() }
			inject := func(verb string) undoFunc {
				return b.tracker.inject(ctx, (&fault.Fault{Verb: verb, Side: osds}).Split(nil))
			}
			switch end {
			case "kill":
				move()
				target.do = killAll
				inject("kill")
			case "slow kill": // data moves between the journal's entry and the end of the process
				target.do = func() {
					for move(); counted() < want && lab.Sleep(ctx, countInterval) == nil; {
					}
					killAll()
				}
				inject("kill")
			case "undo":
				undo := inject("fill")
				move()
				target.undo = killAll
				must(t, undo(ctx))
			case "final undo":
				inject("fill")
				move()
				target.undo = kill
				must(t, b.tracker.undoAll(ctx))
			}
			if got := counted(); got < want || got > objects*size {
				t.Errorf("%d bytes were counted, want %d to %d", got, want, objects*size)
			}
		})
	}
}

// movedBy returns the sum of the OSDs' own counts.
func movedBy(ctx context.Context, t *testing.T, c *client.Client, osds int) (sum uint64) {
	for id := range osdmap.OSDID(osds) {
		var stats struct {
			Recovered uint64 `json:"recovered_bytes"`
		}
		answer, err := c.OSDCommand(ctx, id, "osd stats", nil)
		must(t, err)
		must(t, json.Unmarshal(answer.JSON, &stats))
		sum += stats.Recovered
	}
	return sum
}
