package live

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/fault"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/sim/scenario"
)

// Name is the target's name.
const Name = "running"

// The verbs that a run may use. Any other verb is rejected, including those that are added to package scenario later.
var (
	commonVerbs = []string{
		"check", "down", "flag", "heal", "in", "kill", "out", "pause", "pool", "repair", "resume", "reweight", "scrub",
		"start", "stop", "wait",
	}
	// These depend on the cluster: on its gates, or on being a lab that has the tools for them.
	labVerbs = []string{"cut", "delay", "refuse", "slow", "stick"}
)

// allowedKinds lists the random faults that consist of allowed verbs.
var allowedKinds = []string{
	"all", "client", "contend", "crash", "cut", "delay", "disk", "double", "flap", "isolate", "lag", "mon", "out",
	"pause", "refuse", "reset", "scrub", "stop",
}

// hazards says why a verb or random fault is not allowed.
var hazards = map[string]string{
	"add":      "leaves new OSDs behind",
	"balancer": "leaves upmaps behind",
	"churn":    "changes the CRUSH map and purges OSDs",
	"create":   "leaves a pool behind",
	"drain":    "changes the CRUSH map",
	"drop":     "needs root, and would keep losing packets after a crash",
	"eio":      "makes a disk fail",
	"fill":     "fills a disk",
	"full":     "fills a disk",
	"gone":     "loses an OSD permanently",
	"load":     "overloads the cluster",
	"lose":     "destroys a disk",
	"pool":     "changes the CRUSH map",
	"purge":    "tries to purge an OSD",
	"recreate": "removes pools by name",
	"replace":  "destroys a disk",
	"rot":      "corrupts a disk",
	"weight":   "changes the CRUSH map",
}

// Unsupported returns the parts of a scenario that cannot run on any running cluster, each with the reason.
func Unsupported(s *scenario.Scenario) (parts []string) {
	reject := func(name, why string) {
		part := name + " (" + cmp.Or(why, "needs a cluster that the run creates") + ")"
		if !slices.Contains(parts, part) {
			parts = append(parts, part)
		}
	}
	simulated, _ := s.Unsupported(scenario.Lab)
	var harmless []string
	for _, name := range simulated {
		if why, ok := hazards[name]; ok {
			reject(name, why)
		} else {
			harmless = append(harmless, name)
		}
	}
	if len(harmless) > 0 {
		reject(strings.Join(harmless, ", "), "simulator only")
	}
	for i := range s.Steps {
		step := &s.Steps[i]
		isAllowed := slices.Contains(commonVerbs, step.Do) || slices.Contains(labVerbs, step.Do)
		if !isAllowed && !slices.Contains(simulated, step.Do) {
			reject(step.Do, hazards[step.Do])
		}
		if step.Do == "pool" && step.PGs > 0 {
			reject("pool with pg_num", "the first PG split locks out old releases")
		}
	}
	for _, f := range s.Faults {
		if kind := scenario.KindName(f.Kind); !slices.Contains(allowedKinds, kind) {
			reject(f.Kind, hazards[kind])
		}
	}
	if s.End != "" && s.End != scenario.Healed {
		reject("end: "+string(s.End), "gives up OSDs")
	}
	return parts
}

// unsupported is an error that matches targets.ErrCannot.
type unsupported string

func (u unsupported) Error() string      { return string(u) }
func (unsupported) Is(target error) bool { return target == targets.ErrCannot }

func cannot(format string, args ...any) error { return unsupported(fmt.Sprintf(format, args...)) }

// Can returns nil if a verb works on this cluster.
func (c *Cluster) Can(verb string) (err error) {
	switch {
	case slices.Contains(commonVerbs, verb):
	case !slices.Contains(labVerbs, verb):
		return targets.ErrCannot
	case c.UsesGate(verb):
		err = c.checkGates()
	default:
		err = c.Deployment.Can(verb)
	}
	if err != nil {
		return cannot("%v", err)
	}
	return nil
}

// UsesGate implements targets.Gated.
func (*Cluster) UsesGate(verb string) bool { return fault.GatesMake(verb) }

// LeftOut returns the parts of a scenario that describe the cluster, which a run must not change.
func LeftOut(s *scenario.Scenario) []string {
	left := []string{"cluster, except for pg_num; conditions that rely on it may not hold"}
	defaults := new(scenario.Scenario)
	defaults.Fill()
	for _, setting := range s.ClusterSettings() {
		if !slices.Contains(defaults.ClusterSettings(), setting) {
			left = append(left, "settings."+setting[0])
		}
	}
	return left
}
