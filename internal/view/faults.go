package view

import (
	"fmt"
	"slices"
	"strings"

	"zeph/pkg/status"
)

// Fault is a fault that someone has injected into a running cluster.
type Fault struct {
	Verb    string   `json:"verb"`               // as in a scenario's step, such as cut, delay or kill
	Side    []string `json:"side"`               // the daemons that it was injected into
	From    []string `json:"from,omitempty"`     // the other side of a network fault; if empty, all others and the clients
	Effect  string   `json:"effect"`             // such as "partitioned from mon.a"
	Ending  string   `json:"ending"`             // such as "for 9m58s"
	DelayUS int64    `json:"delay_us,omitempty"` // added to each message or commit
	UntilMS int64    `json:"until_ms,omitempty"` // when it expires; 0 if it lasts until it is healed
	OfRun   bool     `json:"of_run,omitempty"`   // a chaos run has injected it, and heals it
}

func (f *Fault) String() string { return strings.Join(f.Side, ", ") + " " + f.Effect }

const healCommand = "zeph chaos heal"

// byHand returns the faults that no chaos run will heal.
func byHand(faults []Fault) []Fault {
	return slices.DeleteFunc(slices.Clone(faults), func(f Fault) bool { return f.OfRun })
}

// FaultsText names injected faults and how to end them, in one line. It returns "" if there are none.
func FaultsText(faults []Fault) string {
	var parts []string
	for i, f := range faults {
		if i == maxNamed {
			parts = append(parts, fmt.Sprintf("and %d more, which zeph chaos faults lists", len(faults)-i))
			break
		}
		parts = append(parts, f.String()+", "+f.Ending)
	}
	switch {
	case len(byHand(faults)) == 0:
	case len(faults) == 1:
		parts = append(parts, "to end it: "+healCommand)
	default:
		parts = append(parts, "to end them: "+healCommand)
	}
	return strings.Join(parts, "; ")
}

// allowForFaults names the injected faults in a verdict, which must not say that all is well while there is one. The
// faults of a run are left to allowForChaos.
func (v *Verdict) allowForFaults(faults []Fault) {
	v.Fault = FaultsText(faults)
	if len(byHand(faults)) == 0 {
		return
	}
	if v.Level == Good {
		v.Level, v.Headline, v.Detail = Warn, "A fault has been injected", "the monitors report no problem so far"
	}
	if v.Next.Text == needsAction {
		steps := []string{"end the injected fault with " + healCommand}
		if v.Next.Detail != "" {
			steps = append(steps, "if that is not enough: "+v.Next.Detail)
		}
		v.Next.Detail = strings.Join(steps, "; ")
	}
}

// faultSymptoms lists the health checks that an injected fault can cause.
var faultSymptoms = strings.Fields(`
	MON_DOWN MON_NETSPLIT MON_SLOW_COMMIT OBJECT_UNFOUND OSD_DOWN OSD_HEARTBEAT OSD_SILENT OSD_SLOW_COMMIT
	OSD_SLOW_PING_TIME_BACK OSD_UNREACHABLE PG_AVAILABILITY PG_DEGRADED PG_NO_PLACE PG_RECOVERY_STALLED
	POOL_TOO_FEW_PLACES SLOW_OPS`)

// HealFirst returns the checks with the end of the injected faults as the first step for each of their symptoms. The
// other steps stay, because something else may be wrong as well. Call it after Advise.
func HealFirst(checks []status.Check, faults []Fault) []status.Check {
	if len(byHand(faults)) == 0 {
		return checks
	}
	checks = slices.Clone(checks)
	for i := range checks {
		c := &checks[i]
		if !slices.Contains(faultSymptoms, c.Code) {
			continue
		}
		c.Remedies, c.Commands = slices.Clone(c.Remedies), slices.Clone(c.Commands)
		for j := range c.Remedies {
			c.Remedies[j].Step++
		}
		for j := range c.Commands {
			c.Commands[j].Step++
		}
		c.Next = slices.Concat([]string{"end the injected fault, and continue only if this remains: " + healCommand}, c.Next)
		c.Commands = slices.Concat([]status.Command{{Text: healCommand}}, c.Commands)
	}
	return checks
}
