package clustercmd

import (
	"bufio"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

func heartbeatCommand(a *app.App) *cobra.Command {
	matrix := app.AddWatch(cmdline.Verb("matrix", "Show which daemons can reach each other, and the round-trip times", cmdline.ExactArgs(), app.RunQuery(a, "heartbeat matrix", nil, showHeartbeats)))
	matrix.Long = `Show which daemons can reach each other, and the round-trip times.

Each OSD pings the OSDs with which it shares PGs, plus a few others, and monitors ping each other.
In a cluster of more than 12 OSDs, each one pings about eight neighbors, and other OSDs only while it
works with them.

The daemon in each row pings the daemons in the columns. A cell shows the round-trip time or the
reason why there is no reply, followed by the age of the last reply if that is over two seconds. A
dot means that the link is not watched, so nothing is known about it. With more than 8 OSDs, each one
has a line that counts its links instead.`
	return cmdline.Group("heartbeat", "Show which daemons can reach each other", matrix)
}

// mostColumns is the largest number of OSDs for which the heartbeat matrix fits in a terminal. Larger clusters get one
// line per OSD.
const mostColumns = 8

func showHeartbeats(w *bufio.Writer, h *status.Heartbeats) {
	var osds []osdmap.OSDID
	for _, e := range h.OSDs {
		osds = append(osds, e.OSD, e.Peer)
	}
	slices.Sort(osds)
	osds = slices.Compact(osds)
	switch {
	case len(osds) > mostColumns:
		heartbeatLines(w, h, osds)
	case len(osds) > 0:
		heartbeatMatrix(w, h, osds)
	}
	monMatrix(w, h.Mons)
	if len(h.Words) > 0 {
		w.WriteString("\n")
	}
	for _, text := range h.Words {
		fmt.Fprintf(w, "%s\n", render.OneLine(text))
	}
	unknownNote(w, h.Known)
}

func heartbeatMatrix(w *bufio.Writer, h *status.Heartbeats, osds []osdmap.OSDID) {
	heads := []string{"OSD<"}
	for _, id := range osds {
		heads = append(heads, id.String())
	}
	t := render.Columns(heads...)
	for _, id := range osds {
		row := []string{id.String()}
		for _, peer := range osds {
			row = append(row, heartbeatCell(h.OSDs, id, peer))
		}
		t.Row(row...)
	}
	t.Write(w)
}

func heartbeatCell(all []status.Heartbeat, id, peer osdmap.OSDID) string {
	if id == peer {
		return ""
	}
	i, ok := slices.BinarySearchFunc(all, status.Heartbeat{OSD: id, Peer: peer}, func(a, b status.Heartbeat) int {
		return cmp.Or(cmp.Compare(a.OSD, b.OSD), cmp.Compare(a.Peer, b.Peer))
	})
	switch {
	case !ok:
		return "."
	case all[i].Heard:
		return microsText(all[i].RoundTripUS) + agedText(all[i].AgeMS)
	}
	return unheardText(&all[i])
}

// unheardText returns a one-word reason why a peer is not responding, and how long it has been silent.
func unheardText(e *status.Heartbeat) string {
	word, ok := map[string]string{"connection refused": "refused", "no progress": "hangs"}[e.Reason]
	if !ok {
		word = render.Plain(e.Reason)
	}
	return fmt.Sprintf("%s %ds", strings.ToUpper(word), e.AgeMS/1000)
}

func agedText(ms int64) string {
	if ms < 2000 {
		return ""
	}
	return fmt.Sprintf(" %ds", ms/1000)
}

// microsText formats a short duration.
func microsText(us uint32) string {
	switch {
	case us < 1000:
		return fmt.Sprintf("%dµs", us)
	case us < 10_000:
		return fmt.Sprintf("%d.%dms", us/1000, us%1000/100)
	}
	return fmt.Sprintf("%dms", us/1000)
}

// heartbeatLines prints one line per OSD, for clusters too large for a matrix.
func heartbeatLines(w *bufio.Writer, h *status.Heartbeats, osds []osdmap.OSDID) {
	t := render.Columns("OSD<", "PINGS", "ANSWERED", "UNWATCHED", "SLOWEST", "PEER<", "NO ANSWER FROM<")
	for _, id := range osds {
		pings, slowest, of := 0, uint32(0), ""
		var deaf []osdmap.OSDID
		for _, e := range h.OSDs {
			switch {
			case e.OSD != id:
				continue
			case !e.Heard:
				deaf = append(deaf, e.Peer)
			case e.RoundTripUS >= slowest:
				slowest, of = e.RoundTripUS, e.Peer.String()
			}
			pings++
		}
		t.Row(id.String(), fmt.Sprint(pings), fmt.Sprint(pings-len(deaf)), fmt.Sprint(len(osds)-1-pings), microsText(slowest), of, osdsText(deaf))
	}
	t.Write(w)
}

func monMatrix(w *bufio.Writer, all []status.MonHeartbeat) {
	var mons []string
	cells := make(map[[2]string]string)
	for _, e := range all {
		mons = append(mons, e.Mon, e.Peer)
		cell := fmt.Sprintf("SILENT %ds", e.AgeMS/1000)
		switch {
		case e.Heard && e.RoundTripUS == 0:
			cell = "not yet"
		case e.Heard:
			cell = microsText(e.RoundTripUS)
		}
		cells[[2]string{e.Mon, e.Peer}] = cell
	}
	slices.Sort(mons)
	if mons = slices.Compact(mons); len(mons) < 2 {
		return
	}
	heads := []string{"MON<"}
	for _, m := range mons {
		heads = append(heads, "mon."+render.Plain(m))
	}
	t := render.Columns(heads...)
	for _, m := range mons {
		row := []string{"mon." + render.Plain(m)}
		for _, peer := range mons {
			cell, ok := cells[[2]string{m, peer}]
			if !ok && m != peer {
				cell = "."
			}
			row = append(row, cell)
		}
		t.Row(row...)
	}
	w.WriteString("\n")
	t.Write(w)
}
