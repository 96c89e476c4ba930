package softstate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"zeph/pkg/osdmap"
)

// cause describes why data is moving. Primaries report the epoch of the map change that triggered the move, and the
// leader looks up that change, so all PGs that move because of the same change get the same description.
func (t *traffic) cause(h History, reported string) string {
	epoch, ok := causeEpoch(reported)
	if !ok {
		return cmp.Or(reported, "unknown")
	}
	if text, known := t.causes[epoch]; known {
		return text
	}
	return describeEpoch(h, epoch)
}

// noteCause caches the description of the map change that triggered a data movement. It does so as soon as a primary
// reports the movement, because the change may be trimmed from the history before the movement finishes.
func (t *traffic) noteCause(h History, reported string) {
	epoch, ok := causeEpoch(reported)
	if _, known := t.causes[epoch]; !ok || known {
		return
	}
	if _, kept := h.Change(epoch); kept {
		t.causes[epoch] = describeEpoch(h, epoch)
	}
}

// causeEpoch returns the epoch in a reported cause, such as "epoch 12: up [1 2]". It returns false if there is none.
func causeEpoch(reported string) (osdmap.Epoch, bool) {
	digits, ok := strings.CutPrefix(reported, "epoch ")
	digits, _, _ = strings.Cut(digits, ":")
	n, err := strconv.ParseUint(digits, 10, 32)
	return osdmap.Epoch(n), ok && err == nil
}

// describeEpoch describes what changed in an epoch, or gives just its number if the change has been trimmed.
func describeEpoch(h History, e osdmap.Epoch) string {
	e = plannedFor(h, e)
	number := fmt.Sprintf("epoch %d", e)
	c := changeIn(h, e)
	if c == nil {
		return number
	}
	return fmt.Sprintf("%s (%s)", cmp.Or(describeChange(c), logLineOf(h, e), "the map changed"), number)
}

// changeIn returns the change that produced an epoch, or nil if it has been trimmed.
func changeIn(h History, e osdmap.Epoch) *osdmap.Change {
	b, ok := h.Change(e)
	if !ok {
		return nil
	}
	c, err := osdmap.DecodeChange(b)
	if err != nil {
		return nil
	}
	return c
}

// How the cluster log's lines about upmaps start.
const (
	balancerLine = "balancer: "
	holdLine     = balancerLine + "holds "
	reviewLine   = "pg "
)

// planWindow is how soon after a change the balancer's moves count as its plan for that change.
const planWindow osdmap.UnixMilli = 10_000

// plannedFor returns the epoch of the change for which the balancer made the moves in epoch e (protocol 22.9), or else e.
func plannedFor(h History, e osdmap.Epoch) osdmap.Epoch {
	plan := changeIn(h, e)
	if plan == nil || len(plan.UpmapItems) == 0 {
		return e
	}
	isPlan := false
	for line := range h.Lines() {
		isPlan = isPlan || (line.Epoch == e && strings.HasPrefix(line.Text, balancerLine))
		if isPlan && strings.HasPrefix(line.Text, holdLine) {
			if held := changeIn(h, line.Epoch); held != nil && plan.Modified-held.Modified <= planWindow {
				return line.Epoch
			}
			break
		}
	}
	return e
}

// logLineOf returns the start of the latest cluster log line about an epoch, apart from the upmaps that it has entailed.
func logLineOf(h History, e osdmap.Epoch) string {
	for line := range h.Lines() {
		if line.Epoch == e && !strings.HasPrefix(line.Text, balancerLine) && !strings.HasPrefix(line.Text, reviewLine) {
			parts := strings.SplitN(line.Text, ": ", 3)
			return strings.Join(parts[:min(2, len(parts))], ": ")
		}
	}
	return ""
}

// describeChange describes the parts of a change that can cause data to move.
func describeChange(c *osdmap.Change) string {
	var words []string
	for _, id := range slices.Sorted(maps.Keys(c.OSDs)) {
		o := c.OSDs[id]
		switch {
		case o.Up != nil && o.Weight != nil:
			words = append(words, id.String()+" up and in")
		case o.Up != nil:
			words = append(words, id.String()+" up")
		case o.Remove:
			words = append(words, id.String()+" removed")
		case o.Down:
			words = append(words, id.String()+" down")
		case o.AutoOut, o.Weight != nil && *o.Weight == 0:
			words = append(words, id.String()+" out")
		case o.Weight != nil:
			words = append(words, fmt.Sprintf("%v weight %v", id, *o.Weight))
		}
	}
	for _, p := range c.Pools {
		words = append(words, "pool "+p.Name)
	}
	isEntailed := len(words) > 0 || c.Crush != nil
	if len(c.Upmap)+len(c.UpmapItems)+len(c.UpmapPrimary) > 0 && !isEntailed {
		words = append(words, "upmap")
	}
	if len(words) > 4 {
		words = append(words[:4], fmt.Sprintf("%d more", len(words)-4))
	}
	return strings.Join(words, ", ")
}

// ForgetMoves drops the cached causes of data movement that no PG refers to any more.
func (s *State) ForgetMoves(h History) {
	t := s.traffic
	if len(t.movedByCause)+len(t.causes) < 100 {
		return
	}
	current := make(map[string]bool)
	for _, p := range s.PGs {
		current[t.cause(h, p.Cause)] = true
	}
	maps.DeleteFunc(t.movedByCause, func(cause string, _ *movedData) bool { return !current[cause] })
	maps.DeleteFunc(t.causes, func(_ osdmap.Epoch, cause string) bool { return !current[cause] })
}
