package live

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/lab/chaos/targets"
	"zeph/internal/run/guarded"
	"zeph/pkg/client"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// Command executes an operator command of a step or random fault, and records it in the journal if it must be undone.
// A command that undoes another one restores the user's value instead of the default: it leaves a flag set that the
// user had set, and a weight of 1 stands for the weight before the run.
func (c *Cluster) Command(ctx context.Context, name string, args client.Args) error {
	c.commandMu.Lock()
	defer c.commandMu.Unlock()
	m, err := c.freshMap(ctx)
	if err != nil {
		return err
	}
	if id := args["id"]; id != "" {
		c.touched.Store("osd."+id, true)
	}
	switch name {
	case "flag set", "flag unset":
		return c.changeFlags(ctx, m, args["flag"], name == "flag set")
	case "osd out":
		return c.changeWeight(ctx, m, reweight, args["id"], "0")
	case "osd in":
		return c.changeWeight(ctx, m, reweight, args["id"], "1")
	case reweight, primaryAffinity:
		return c.changeWeight(ctx, m, name, args["id"], args["weight"])
	case "pool set":
		if p, ok := m.PoolNamed(args["name"]); !ok || !slices.Contains(c.PoolIDs(), p.ID) {
			return fmt.Errorf("pool %s does not belong to this run", args["name"])
		}
		return c.send(ctx, name, args)
	case "osd down", "mon transfer": // neither leaves anything to undo
		return c.send(ctx, name, args)
	}
	return targets.ErrCannot
}

// send sends a command and waits for its outcome, even if ctx is canceled.
func (c *Cluster) send(ctx context.Context, name string, args client.Args) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), targets.OpTimeout)
	defer cancel()
	_, err := c.admin.MonCommand(ctx, name, args)
	return err
}

// undoCommands restores all flags and weights.
func (c *Cluster) undoCommands(ctx context.Context) error {
	c.commandMu.Lock()
	defer c.commandMu.Unlock()
	if len(c.journal.Flags)+len(c.journal.Weights) == 0 {
		return nil
	}
	m, err := c.freshMap(ctx)
	if err != nil {
		return err
	}
	for _, w := range c.journal.Weights {
		err = errors.Join(err, c.restoreWeight(ctx, m, w))
	}
	for _, f := range c.journal.Flags {
		err = errors.Join(err, c.restoreFlag(ctx, m, f))
	}
	return err
}

// flagChange is the journal's entry for a flag that was not set before.
type flagChange struct {
	Name  string       `json:"name"`
	Epoch osdmap.Epoch `json:"epoch"` // of a map that has the flag; 0 until the run has seen one
}

// changeFlags sets or unsets a flag. It treats "pause" as the two flags that it stands for.
func (c *Cluster) changeFlags(ctx context.Context, m *osdmap.Map, name string, set bool) error {
	flags, err := osdmap.ParseFlag(name)
	if err != nil {
		return err
	}
	for name := range strings.SplitSeq(flags.String(), ",") {
		i := slices.IndexFunc(c.journal.Flags, func(f *flagChange) bool { return f.Name == name })
		switch {
		case set && !hasFlag(m, name):
			err = errors.Join(err, c.setFlag(ctx, name))
		case !set && i >= 0:
			err = errors.Join(err, c.restoreFlag(ctx, m, c.journal.Flags[i]))
		}
	}
	return err
}

func hasFlag(m *osdmap.Map, name string) bool {
	flag, err := osdmap.ParseFlag(name)
	return err == nil && m.Has(flag)
}

func (c *Cluster) setFlag(ctx context.Context, name string) error {
	entry, j := &flagChange{Name: name}, c.journal
	others := slices.DeleteFunc(slices.Clone(j.Flags), func(f *flagChange) bool { return f.Name == name })
	if err := j.update(func() { j.Flags = append(others, entry) }); err != nil {
		return err
	}
	if err := c.send(ctx, "flag set", client.Args{"flag": name}); err != nil {
		return err
	}
	if m, err := c.freshMap(ctx); err == nil && hasFlag(m, name) {
		j.note(func() { entry.Epoch = m.Epoch() })
	}
	return nil
}

func (c *Cluster) restoreFlag(ctx context.Context, m *osdmap.Map, f *flagChange) error {
	if !c.wasUnsetSince(ctx, f, m.Epoch()) {
		if err := c.send(ctx, "flag unset", client.Args{"flag": f.Name}); err != nil {
			return fmt.Errorf("unset flag %s: %w", f.Name, err)
		}
	}
	c.journal.note(func() { c.journal.Flags = without(c.journal.Flags, f) })
	return nil
}

// wasUnsetSince reports whether the monitors' history shows that someone has unset the run's flag. If the flag is set
// now, it is therefore theirs.
func (c *Cluster) wasUnsetSince(ctx context.Context, f *flagChange, now osdmap.Epoch) bool {
	if f.Epoch == 0 {
		return false
	}
	for m, err := range c.admin.Maps(ctx, f.Epoch, now) {
		if err == nil && !hasFlag(m, f.Name) {
			return true
		}
	}
	return false
}

// The commands that set one of an OSD's weights.
const (
	reweight        = "osd reweight"
	primaryAffinity = "osd primary-affinity"
)

// weightChange is the journal's entry for one of an OSD's weights.
type weightChange struct {
	Command string         `json:"command"` // reweight or primaryAffinity
	OSD     osdmap.OSDID   `json:"osd"`
	Store   string         `json:"store"`
	Before  crush.Weight   `json:"before"`
	Set     []crush.Weight `json:"set"` // every value that the run has set
}

// weightOf returns the weight that a command sets. An OSD that was marked out automatically gets its old weight back
// when it boots, so that weight counts.
func weightOf(osd *osdmap.OSD, command string) crush.Weight {
	if command == primaryAffinity {
		return osd.PrimaryAffinity
	}
	return cmp.Or(osd.OldWeight, osd.Weight)
}

func (c *Cluster) changeWeight(ctx context.Context, m *osdmap.Map, command, number, weight string) error {
	n, errID := strconv.ParseInt(number, 10, 32)
	to, errWeight := crush.ParseWeight(weight)
	if err := errors.Join(errID, errWeight); err != nil {
		return err
	}
	id, j := osdmap.OSDID(n), c.journal
	osd, _ := m.OSD(id)
	if c.members[id.String()].store != osd.Store.String() {
		return fmt.Errorf("%v is not one of the run's OSDs", id)
	}
	i := slices.IndexFunc(j.Weights, func(w *weightChange) bool { return w.OSD == id && w.Command == command })
	switch {
	case to == crush.One && i >= 0:
		return c.restoreWeight(ctx, m, j.Weights[i])
	case to == crush.One:
		return nil
	}
	now := weightOf(&osd, command)
	entry := &weightChange{Command: command, OSD: id, Store: osd.Store.String(), Before: now}
	var replaced *weightChange
	if i >= 0 {
		replaced = j.Weights[i]
	}
	if replaced != nil && slices.Contains(replaced.Set, now) { // otherwise the user has chosen the current weight
		entry.Before, entry.Set = replaced.Before, slices.Clone(replaced.Set)
	}
	if command == reweight && entry.Before == 0 && to > 0 {
		return fmt.Errorf("%v was not marked out by this run, and stays out", id)
	}
	if !slices.Contains(entry.Set, to) {
		entry.Set = append(entry.Set, to)
	}
	if command == reweight {
		if err := c.checkRoomFor(ctx, id, to); err != nil {
			return err
		}
	}
	if err := j.update(func() { j.Weights = append(without(j.Weights, replaced), entry) }); err != nil {
		return err
	}
	action, cancel := context.WithTimeout(context.WithoutCancel(ctx), targets.OpTimeout)
	defer cancel()
	_, err := guarded.Command(action, c.admin, command, client.Args{"id": number, "weight": to.String()})
	return err
}

// restoreWeight restores a weight, unless someone else has changed it or has replaced the OSD.
func (c *Cluster) restoreWeight(ctx context.Context, m *osdmap.Map, w *weightChange) error {
	osd, _ := m.OSD(w.OSD)
	isOurs := osd.Store.String() == w.Store && slices.Contains(w.Set, weightOf(&osd, w.Command))
	if isOurs {
		args := client.Args{"id": strconv.Itoa(int(w.OSD)), "weight": w.Before.String()}
		if err := c.send(ctx, w.Command, args); err != nil {
			return fmt.Errorf("%s %v %v: %w", w.Command, w.OSD, w.Before, err)
		}
	}
	c.journal.note(func() { c.journal.Weights = without(c.journal.Weights, w) })
	return nil
}
