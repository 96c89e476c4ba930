package learn

import (
	"fmt"
	"io"

	"zeph/internal/sim"
	"zeph/internal/view"
	"zeph/internal/web/ui"
)

// Recorded returns the first failed claim that has a simulation run to replay, for passing to WriteStory. It returns
// nil if there is no such claim.
func (g *Grade) Recorded() *Claim {
	for i := range g.Claims {
		if c := &g.Claims[i]; c.Result != Holds && c.run != nil {
			return c
		}
	}
	return nil
}

// WriteStory writes the claim's run as a self-contained HTML page, which opens at the first event of the claim's
// narrative.
func (g *Grade) WriteStory(w io.Writer, c *Claim) error {
	about := ui.About{
		Name:  fmt.Sprintf("lab %s: %s", g.Lab.ID(), g.Lab.Title),
		Title: fmt.Sprintf("“%s” does not hold with seed %d", c.Text, c.run.Seed),
	}
	for _, m := range c.Story {
		about.Text = append(about.Text, fmt.Sprintf("%.1f s: %s", m.At().Seconds(), m.Text))
	}
	about.Text = append(about.Text, c.Why, c.Try)
	if len(c.Story) > 0 {
		about.OpenMS = c.Story[0].AtMS
	}
	frames, err := record(*c.run)
	if err != nil {
		return err
	}
	return ui.Recording(w, about, frames...)
}

// record replays a simulation run and returns its frames for the web UI.
func record(o sim.Options) (frames []view.Frame, err error) {
	defer func() {
		if e := recover(); e != nil {
			err = fmt.Errorf("the simulator stopped with seed %d, which is a bug in Zeph, not in your answer: %v", o.Seed, e)
		}
	}()
	r := sim.NewRunning(o)
	r.Record(func(f *view.Frame) { frames = append(frames, *f) })
	r.Finish()
	return frames, nil
}
