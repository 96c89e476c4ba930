package trace

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"zeph/pkg/osdmap"
)

// laneWidth is the spacing between process lanes in the diagram, in columns.
const laneWidth = 19

// timeWidth is the width of the time column, left of the first process.
const timeWidth = 12

// Draw returns a sequence diagram: one lane per process and one arrow per message, with time running downward.
func (t *Trace) Draw() string {
	d := drawing{lanes: t.lanes()}
	d.heads(t)
	for _, e := range t.events() {
		d.event(e)
	}
	return d.text.String()
}

// lanes returns the processes: the client, the primary, and the replicas.
func (t *Trace) lanes() []string {
	var all []string
	for _, m := range t.Messages {
		for _, name := range []string{m.From, m.To} {
			if !slices.Contains(all, name) {
				all = append(all, name)
			}
		}
	}
	return all
}

// event is one line of the diagram: an arrow between two lanes, or a mark on a single lane.
type event struct {
	at       int64
	from, to string
	label    string
	slowest  bool
}

// events returns the lines of the diagram in chronological order.
func (t *Trace) events() []event {
	var all []event
	for _, m := range t.Messages {
		e := event{at: m.SentUS, from: m.From, to: m.To, label: m.Type}
		if m.Reply {
			e.at, e.label = m.AtUS, "done"
		}
		all = append(all, e)
	}
	for _, s := range t.Stages {
		if s.To == "" && (s.TookUS >= t.TotalUS/20 || s.Kind == Storing) {
			all = append(all, event{at: s.StartUS + s.TookUS, from: s.At, label: word(s.Kind) + " " + Duration(s.TookUS), slowest: s == t.Slowest})
		}
	}
	slices.SortStableFunc(all, func(a, b event) int { return cmp.Compare(a.at, b.at) })
	return all
}

// word returns the diagram label for a stage kind.
func word(k Kind) string {
	switch k {
	case Sending, Waiting:
		return "waited"
	case Inbox, Busy:
		return "busy"
	}
	return "disk"
}

// drawing is a text diagram in which each lane is a vertical line.
type drawing struct {
	lanes []string
	text  strings.Builder
}

// column returns the column of a lane.
func (d *drawing) column(name string) int { return timeWidth + slices.Index(d.lanes, name)*laneWidth }

// line writes one line of the diagram. It draws the lanes, and then calls over to draw text on top of them.
func (d *drawing) line(at string, lane rune, over func(row []rune)) {
	row := []rune(strings.Repeat(" ", timeWidth+len(d.lanes)*laneWidth))
	copy(row[max(0, timeWidth-3-utf8.RuneCountInString(at)):], []rune(at))
	for _, name := range d.lanes {
		row[d.column(name)] = lane
	}
	over(row)
	d.text.WriteString(strings.TrimRight(string(row), " ") + "\n")
}

func (d *drawing) heads(t *Trace) {
	d.line("", ' ', func(row []rune) {
		for i, name := range d.lanes {
			if i == 1 {
				name += " (primary)"
			}
			copy(row[d.column(d.lanes[i]):], []rune(name))
		}
	})
}

func (d *drawing) event(e event) {
	d.line(Duration(e.at), '│', func(row []rune) {
		from := d.column(e.from)
		if e.to == "" {
			row[from] = '●'
			if e.slowest {
				row[from] = '◆'
			}
			copy(row[from+2:], []rune(e.label))
			return
		}
		to := d.column(e.to)
		left, right := min(from, to), max(from, to)
		for i := left + 1; i < right; i++ {
			row[i] = '─'
		}
		if from < to {
			row[left], row[right-1] = '├', '▶'
		} else {
			row[left+1], row[right] = '◀', '┤'
		}
		copy(row[left+3:], []rune(" "+e.label+" "))
	})
}

// Table breaks down the request's time per process: network round trip, queues and disk.
func (t *Trace) Table() (rows []Row) {
	for _, name := range t.lanes()[1:] {
		r := Row{At: name, Silent: slices.ContainsFunc(t.Silent, func(id osdmap.OSDID) bool { return osdName(id) == name })}
		for _, s := range t.Stages {
			switch {
			case s.To == name:
				r.WireUS += s.TookUS
			case s.At != name || s.To != "":
			case s.Kind == Reading || s.Kind == Storing:
				r.DiskUS += s.TookUS
			default:
				r.QueueUS += s.TookUS
			}
		}
		rows = append(rows, r)
	}
	return rows
}

// Row is the time spent at one OSD. The times of different OSDs overlap.
type Row struct {
	At                      string
	WireUS, QueueUS, DiskUS int64
	Silent                  bool // the OSD reported no timings, so all of its time is counted in WireUS
}
