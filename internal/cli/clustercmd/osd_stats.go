package clustercmd

import (
	"bufio"
	"context"
	"fmt"
	"math"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/render"
	"zeph/internal/core/osd"
	"zeph/pkg/osdmap"
)

// osdStatsCommand returns the command that fetches statistics directly from an OSD rather than from the monitors.
func osdStatsCommand(a *app.App) *cobra.Command {
	return osdQueryCommand(a, "stats", "Show an OSD's statistics: operations, latencies, store queue and sync times", func(ctx context.Context, c app.Commander, id osdmap.OSDID) (render.Result, error) {
		raw, err := c.OSDCommand(ctx, id, "osd stats")
		if err != nil {
			return nil, err
		}
		return app.NewAnswer(raw, showOSDStats, new(osd.Numbers))
	})
}

func showOSDStats(w *bufio.Writer, n *osd.Numbers) {
	fmt.Fprintf(w, "%v  %s   epoch %d   pgs %d, primary of %d\n", n.OSD, render.Plain(n.Phase), n.Epoch, n.PGs, n.Leads)
	fmt.Fprintf(w, "ops    %s in progress (%s), %d slow; since the start %s done, %s rejected\n",
		render.Count(n.Ops), render.Size(n.Bytes), n.Slow, render.Count(n.Done), render.Count(n.Refused))
	if n.Served != nil {
		showServed(w, n.Served)
	}
	fmt.Fprintf(w, "disk   %s of %s used, %s found corruption\n", render.Size(n.Used), render.Size(n.Size),
		render.Plural(int(n.Damaged), "read"))
	showPeers(w, n.Peers)
	if n.Sockets != nil {
		fmt.Fprintf(w, "net    send buffer %s; receive buffer %s\n", bufferText(n.Sockets.Send), bufferText(n.Sockets.Receive))
	}
	s := n.Store
	if s.Batches == 0 { // the store has committed nothing, or is in memory
		return
	}
	ms := func(us uint64) string { return fmt.Sprintf("%.1f ms", float64(us)/1000) }
	fmt.Fprintf(w, "store  %s queued (%s); since the start %s in %s, %.1f in each\n",
		render.Plural(s.Queued, "transaction"), render.Size(s.QueuedBytes), render.Count(n.Txns),
		render.CountOf(s.Batches, "batch", "batches"), float64(n.Txns)/float64(s.Batches))
	fmt.Fprintf(w, "sync   %s on average, %s at most\n", ms(s.SyncMeanUS), ms(s.SyncLongestUS))
	running := "none is running"
	if s.Checkpointing {
		running = "one is running"
	}
	fmt.Fprintf(w, "index  %s, %s; %s in the journal\n", render.Plural(int(s.Checkpoints), "checkpoint"), running,
		render.Size(s.JournalBytes))
}

// bufferText describes the size of a socket buffer that is in effect.
func bufferText(b osd.SocketBuffer) string {
	size := render.Size(uint64(b.Near))
	switch {
	case b.Near == 0:
		return "autotuned"
	case b.Distant == 0:
		return size + " for near peers, autotuned for distant ones"
	case b.Near < b.Requested:
		return size + ", capped by the kernel from " + render.Size(uint64(b.Requested))
	}
	return size
}

// showPeers prints the OSD's heartbeat peers that are unhealthy or whose clocks drift.
func showPeers(w *bufio.Writer, peers []osd.PeerState) {
	if len(peers) == 0 {
		return
	}
	well := 0
	var wrong []string
	for _, p := range peers {
		if p.Unwell == "" {
			well++
		} else {
			wrong = append(wrong, fmt.Sprintf("%v: %s", p.OSD, render.OneLine(p.Unwell)))
		}
		if p.Drift != 0 {
			pace := "slower"
			if p.Drift > 0 {
				pace = "faster"
			}
			percent := math.Abs(float64(p.Drift)) / 1e4
			wrong = append(wrong, fmt.Sprintf("%v's clock runs %.2f %% %s", p.OSD, percent, pace))
		}
	}
	fmt.Fprintf(w, "peers  %d of %s responding to its pings\n", well, render.Plural(len(peers), "OSD"))
	for _, text := range wrong {
		fmt.Fprintf(w, "       %s\n", text)
	}
}

// showServed prints how much clients have read and written, and how long their operations took.
func showServed(w *bufio.Writer, s *osd.Served) {
	fmt.Fprintf(w, "data   clients have read %s and written %s\n", render.Size(s.Read), render.Size(s.Written))
	if half := within(s, 50); half != "" {
		fmt.Fprintf(w, "time   half of the operations took %s, 99 %% %s\n", half, within(s, 99))
	}
}

// within returns a latency percentile as text, such as "at most 2 ms", or "" if there were no operations.
func within(s *osd.Served, percent uint64) string {
	var all, seen uint64
	for _, n := range s.Ops {
		all += n
	}
	if all == 0 || len(s.Ops) != len(s.UpTo)+1 {
		return ""
	}
	for i, bound := range s.UpTo {
		if seen += s.Ops[i]; seen*100 >= all*percent {
			return "at most " + render.Took(time.Duration(bound)*time.Microsecond)
		}
	}
	return "more than " + render.Took(time.Duration(s.UpTo[len(s.UpTo)-1])*time.Microsecond)
}
