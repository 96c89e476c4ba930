package learn

import (
	"regexp"
	"strings"
	"sync"
	"time"

	"zeph/internal/sim"
)

// longestStory is the maximum number of lines in the narrative of a failing run. Students who want the rest can open
// the run's recording.
const longestStory = 10

// retell summarizes a run in plain language, up to the end of the fault phase.
func retell(r *sim.Report) []Moment {
	var story []Moment
	end := time.Duration(r.Scenario.Seconds) * time.Second
	begun := false
	for _, l := range r.Story {
		begun = begun || l.Who == "step"
		text := plain(l)
		if !begun || text == "" || l.At > end || len(story) == longestStory {
			continue
		}
		if n := len(story); n > 0 && story[n-1].AtMS == l.At.Milliseconds() && len(story[n-1].Text) < 60 {
			story[n-1].Text += " " + text
			continue
		}
		story = append(story, Moment{l.At.Milliseconds(), text})
	}
	return story
}

// phrase is a rule that rewrites matching lines of the simulator's narrative in plain language. If the replacement text
// is empty, matching lines are omitted.
type phrase struct {
	who  string
	line *regexp.Regexp
	text string
}

// phrases returns all phrases. They are compiled lazily, because compiling them at init would delay the start of every
// command.
var phrases = sync.OnceValue(func() []phrase {
	return []phrase{
		{"step", regexp.MustCompile(`^kill rack (r\d+).*: (.+)$`), "Rack $1 loses power, taking down $2."},
		{"step", regexp.MustCompile(`^kill .+: (osd\.\d+)$`), "$1 dies."},
		{"step", regexp.MustCompile(`^kill .+: (.+)$`), "$1 die."},
		{"step", regexp.MustCompile(`^kill (osd\.\d+)( for .*)?$`), "$1 dies."},
		{"step", regexp.MustCompile(`^kill (.+?)( for .*)?$`), "$1 die."},
		{"step", regexp.MustCompile(`^start:? (?:.+: )?(osd\.\d+)$`), "$1 restarts with its disk intact."},
		{"step", regexp.MustCompile(`^start:? (?:.+: )?(.+)$`), "$1 restart with their disks intact."},
		{"step", regexp.MustCompile(`^pause (osd\.\d+) for (.*)$`), "$1 stalls for $2."},
		{"step", regexp.MustCompile(`^lose (?:.+: )?(osd\.\d+)$`), "The disk in $1 is destroyed."},
		{"step", regexp.MustCompile(`^lose (?:.+: )?(.+)$`), "The disks in $1 are destroyed."},
		{"step", regexp.MustCompile(`^resume: `), ""},
		{"step", regexp.MustCompile(`^check `), ""},
		{"step", regexp.MustCompile(`^(.+)$`), "Step: $1."},
		{"map", regexp.MustCompile(`^e\d+: (osd\.\d+) marked down$`), `The monitors detect that $1 is down.`},
		{"map", regexp.MustCompile(`^e\d+: (.+) marked down$`), `The monitors detect that $1 are down.`},
		{"map", regexp.MustCompile(`^e\d+: (osd\.\d+) marked up$`), "The monitors see that $1 is back up."},
		{"map", regexp.MustCompile(`^e\d+: (.+) marked up$`), "The monitors see that $1 are back up."},
		{"map", regexp.MustCompile(`^e\d+: pool (.+)$`), "The pool now has $1."},
		{"map", regexp.MustCompile(`^e\d+: (.+)$`), "Map update: $1."},
		{"pgs", regexp.MustCompile(`^(\d+) of (\d+) are not active, such as (\S+): (osd\.\d+) is down$`), "$1 of $2 PGs are unavailable because their primary died. Clients have to wait."},
		{"pgs", regexp.MustCompile(`^(\d+) of (\d+) are not active.*$`), "$1 of $2 PGs are unavailable."},
		{"pgs", regexp.MustCompile(`^all are active again, after (.+)$`), "All PGs are available again."},
		{"pgs", regexp.MustCompile(`^all are active\+clean, after (.+)$`), "All replicas have recovered."},
		{"pgs", regexp.MustCompile(`^some are now .*\bwait\b.*$`), "The new primaries wait for the old primaries' leases to expire."},
		{"pgs", regexp.MustCompile(`^some are now .*\blaggy\b.*$`), "Primaries have lost contact with their replicas and pause I/O to be safe."},
		{"pgs", regexp.MustCompile(`^some are now .*$`), "Some objects now have fewer replicas."},
		{"mons", regexp.MustCompile(`^(.+)$`), "$1."},
		{"health", regexp.MustCompile(`^HEALTH_OK$`), "zeph health reports HEALTH_OK."},
		{"health", regexp.MustCompile(`^(.+)$`), "zeph health reports $1."},
	}
})

// plain rewrites a line of the simulator's narrative in plain language. It returns "" if the line should be omitted.
func plain(l sim.StoryLine) string {
	for _, p := range phrases() {
		if at := p.line.FindStringSubmatchIndex(l.Text); p.who == l.Who && at != nil {
			return string(p.line.ExpandString(nil, p.text, l.Text, at))
		}
	}
	return strings.TrimSuffix(l.Text, ".") + "."
}
