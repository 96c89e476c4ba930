package learn

import (
	"fmt"
	"strconv"
	"time"

	"zeph/internal/core"
	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
)

const (
	settingsFile   = "settings.yaml"
	deathCosts     = 10 * time.Second      // penalty for marking a live OSD down
	leastGain      = 50 * time.Millisecond // over the defaults; runs record when an OSD went down only this precisely
	longestPause   = 1500 * time.Millisecond
	deathLasts     = 4 * time.Second
	shortestPings  = 50 * time.Millisecond // minimum ping interval; a shorter one would only slow down the simulation
	troubles       = 8                     // pauses and crashes per run
	betweenTrouble = 6 * time.Second
)

// checkFlapping checks lab 3. With the student's settings, the monitors must distinguish dead OSDs from slow ones more
// accurately than with the default settings.
func checkFlapping(j *grading) error {
	f, err := j.readScenario(settingsFile, "the two values under settings:", func(s *scenario.Scenario) { s.Heartbeat, s.Grace, s.Lease = 0, 0, 0 })
	if err != nil {
		return err
	}
	if f.Heartbeat < shortestPings {
		return &Problem{f.at, f.lineOf("osd_heartbeat_interval"), fmt.Sprintf("osd_heartbeat_interval: expected at least %v", shortestPings)}
	}
	given, err := scenario.Parse(settingsFile, j.lab.Given(settingsFile))
	if err != nil {
		return err
	}
	n := len(j.Seeds)
	plans := make([]*scenario.Scenario, 2*n)
	for i := range plans {
		plan := *[]*scenario.Scenario{f.Scenario, given}[i/n]
		plan.Steps, plan.Seconds = drawTroubles(j.Seeds[i%n], plan.OSDs), int((troubles+1)*betweenTrouble/time.Second)
		plans[i] = &plan
	}
	reports, err := j.each(2*n, func(i int) sim.Options { return sim.Options{Seed: j.Seeds[i%n], Scenario: plans[i]} })
	if err != nil {
		return err
	}
	j.add(checkDetection(f, reports[:n], reports[n:]))
	return nil
}

// drawTroubles generates steps in which OSDs stall or die. The seed decides which OSDs are affected, when, and for how
// long.
func drawTroubles(seed uint64, osds int) []scenario.Step {
	r := core.RandFor(seed, "learn/troubles")
	var steps []scenario.Step
	for i := range troubles {
		s := scenario.Step{At: time.Duration(i)*betweenTrouble + 2*time.Second + time.Duration(r.IntN(1000))*time.Millisecond, OSD: []string{strconv.Itoa(r.IntN(osds))}}
		switch {
		case i%3 == 2:
			s.Do, s.Power, s.For = "kill", true, deathLasts
		case i == 0:
			s.Do, s.For = "pause", longestPause
		default:
			s.Do, s.For = "pause", 300*time.Millisecond+time.Duration(r.IntN(1201))*time.Millisecond
		}
		steps = append(steps, s)
	}
	return steps
}

// detection measures how well dead OSDs were distinguished from slow ones over a set of runs.
type detection struct {
	after  time.Duration // mean time until a dead OSD was marked down
	wrong  int           // live OSDs that were marked down
	missed int           // dead OSDs that restarted before they were marked down
	runs   int
}

// points returns the average penalty per run: the time to detect a dead OSD, plus deathCosts for each live OSD marked
// down.
func (d detection) points() time.Duration {
	return d.after + time.Duration(d.wrong)*deathCosts/time.Duration(d.runs)
}

func (d detection) String() string {
	return fmt.Sprintf("%.2f points (dead OSDs are detected after %.2f s; live ones marked down: %d in %d runs)", d.points().Seconds(), d.after.Seconds(), d.wrong, d.runs)
}

// detectionIn scores failure detection over a set of runs. If a dead OSD was never marked down, the time until its
// restart counts as its detection time.
func detectionIn(runs []*sim.Report) detection {
	d, deaths := detection{runs: len(runs)}, 0
	for _, r := range runs {
		for _, m := range r.MarkedDown {
			if !m.Dead {
				d.wrong++
			}
		}
		for i := range r.Scenario.Steps {
			s := &r.Scenario.Steps[i]
			if s.Do != "kill" {
				continue
			}
			after := deathLasts
			for _, m := range r.MarkedDown {
				if m.Dead && m.At >= s.At && m.At < s.At+deathLasts {
					after = min(after, m.At-s.At)
				}
			}
			if after == deathLasts {
				d.missed++
			}
			deaths++
			d.after += after
		}
	}
	d.after /= time.Duration(max(1, deaths))
	return d
}

// checkDetection compares the answer's runs with runs that used the default settings.
func checkDetection(f *scenarioFile, runs, defaults []*sim.Report) Claim {
	mine, theirs := detectionIn(runs), detectionIn(defaults)
	text := fmt.Sprintf("at least %.2f penalty points fewer than the default settings", leastGain.Seconds())
	c := Claim{File: settingsFile, Text: text, Result: Holds, Runs: len(runs),
		Value: "yours " + mine.String() + "; defaults " + fmt.Sprintf("%.2f points", theirs.points().Seconds())}
	if mine.points()+leastGain <= theirs.points() {
		return c
	}
	c.Result = DoesNotHold
	for _, r := range runs {
		for _, m := range r.MarkedDown {
			if m.Dead {
				continue
			}
			if c.Seeds = append(c.Seeds, r.Seed); len(c.Seeds) == 1 {
				story, why := tellFlap(r, m)
				c.Why = why
				c.tell(r, &r.Scenario, story)
			}
			break
		}
	}
	if len(c.Seeds) > 0 {
		c.Try = "The OSD was still alive. How long is the longest pause, and how long must the cluster wait to be sure?"
		return c
	}
	c.Why = fmt.Sprintf("No live OSD was marked down, but it took %.2f s to detect dead ones. The default settings take %.2f s.", mine.after.Seconds(), theirs.after.Seconds())
	if mine.missed > 0 {
		c.Why += fmt.Sprintf(" In %d of the crashes, the OSD restarted before it was marked down, which counts as %s.",
			mine.missed, span(deathLasts))
	}
	c.Try = "The monitors wait for osd_heartbeat_grace. What is the shortest grace period that tolerates a 1.5 s stall? What ping interval does that require?"
	return c
}

// tellFlap describes how a live OSD came to be marked down.
func tellFlap(r *sim.Report, m sim.MarkedDown) (story []Moment, why string) {
	for i := range r.Scenario.Steps {
		step := &r.Scenario.Steps[i]
		if step.Do != "pause" || step.OSD[0] != strconv.Itoa(int(m.OSD)) || step.At > m.At || m.At > step.At+step.For+betweenTrouble {
			continue
		}
		name := osdmap.OSDID(m.OSD).String()
		story = []Moment{
			{step.At.Milliseconds(), fmt.Sprintf("%s stalls for %s.", name, span(step.For))},
			{m.At.Milliseconds(), "The monitors mark it down. Other OSDs take over its PGs."},
		}
		if end := step.At + step.For; end > m.At {
			story = append(story, Moment{end.Milliseconds(), name + " resumes and finds that it was marked down. Its PGs have to peer again."})
		}
		return story, fmt.Sprintf("%s stalled for %s and was marked down after %s: osd_heartbeat_grace is %s.", name, span(step.For), span(m.At-step.At), span(r.Scenario.Grace))
	}
	return retell(r), m.OSD.String() + " was marked down although it was alive."
}
