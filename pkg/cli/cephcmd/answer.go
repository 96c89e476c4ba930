package cephcmd

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/pkg/cli/app"
	"zeph/pkg/cli/render"
	"zeph/pkg/status"
)

// cephAnswer builds the output of a Ceph command from the cluster's replies. Its JSON uses the keys of Ceph 18,
// omitting those for which Zeph has no value.
type cephAnswer struct {
	json  func(context.Context, cephQuestion) (any, error)
	plain func(answer any) string // Ceph's text output, for scripts that cannot parse Zeph's format
}

// cephQuestion is the input to a cephAnswer.
type cephQuestion struct {
	app.Commander
	given map[string][]string // arguments of the command line
}

// object is a JSON object.
type object = map[string]any

// fits reports whether the answer supports a format, which is "json", or "" for text. It returns false if a is nil.
func (a *cephAnswer) fits(format string) bool {
	return a != nil && (format == "json" || format == "" && a.plain != nil)
}

// answerCommand returns a command that prints the output of a Ceph command line.
func answerCommand(a *app.App, answer *cephAnswer, given map[string][]string, t *translation) *cobra.Command {
	return &cobra.Command{Use: "ceph-answer", Hidden: true, RunE: func(cmd *cobra.Command, _ []string) error {
		return a.PrintFromCluster(cmd, func(ctx context.Context, c app.Commander) (render.Result, error) {
			value, err := answer.json(ctx, cephQuestion{c, given})
			if err != nil {
				return nil, err
			}
			if t.format == "" {
				return cephText(answer.plain(value)), nil
			}
			text, err := cephJSON(value, t.pretty)
			return cephText(text), err
		})
	}}
}

// cephText is text that is printed verbatim.
type cephText string

func (t cephText) WriteText(w *bufio.Writer) { w.WriteString(string(t) + "\n") }

// cephJSON returns JSON on one line, or indented as Ceph does.
func cephJSON(value any, pretty bool) (string, error) {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	if pretty {
		enc.SetIndent("", "    ")
	}
	err := enc.Encode(value)
	return strings.TrimSuffix(b.String(), "\n"), err
}

// alwaysJSON is the plain-text formatter for commands that print JSON by default.
func alwaysJSON(answer any) string {
	text, err := cephJSON(answer, true)
	if err != nil {
		panic("cli: Ceph output: " + err.Error()) // the value holds only numbers, strings, lists and objects
	}
	return text
}

// linesOf formats a list as plain text, one value per line.
func linesOf[T any](answer any) string {
	var lines []string
	for _, v := range answer.([]T) {
		lines = append(lines, render.Plain(fmt.Sprint(v)))
	}
	return strings.Join(lines, "\n")
}

// answerFrom returns a function that sends the named command, without arguments, and converts the reply by calling
// form.
func answerFrom[T any](name string, form func(*T) any) func(context.Context, cephQuestion) (any, error) {
	return func(ctx context.Context, q cephQuestion) (any, error) {
		value, err := app.Ask[T](ctx, q, name, nil)
		if err != nil {
			return nil, err
		}
		return form(value), nil
	}
}

// cephRelease is the Ceph release whose output is imitated. Scripts check it.
const cephRelease = "18.2.0"

var cephVersion = &cephAnswer{
	json: func(context.Context, cephQuestion) (any, error) {
		return object{"version": cephVersionOf(app.ThisBuild().Version)}, nil
	},
	plain: func(answer any) string { return answer.(object)["version"].(string) },
}

// cephVersionOf formats a Zeph version the way Ceph's tools print theirs.
func cephVersionOf(version string) string {
	return fmt.Sprintf("ceph version %s (zeph-%s) reef (stable)", cephRelease, strings.Trim(version, "()"))
}

var cephStatus = &cephAnswer{json: func(ctx context.Context, q cephQuestion) (any, error) {
	s, err := app.Ask[status.Status](ctx, q, "status", nil)
	if err != nil {
		return nil, err
	}
	mons, err := app.Ask[status.MonList](ctx, q, "mon dump", nil)
	if err != nil {
		return nil, err
	}
	answer := object{
		"fsid": s.FSID, "health": healthObject(&s.Health, false), "election_epoch": s.Mons.Term,
		"monmap": object{"epoch": mons.Version, "min_mon_release_name": "reef", "num_mons": len(mons.Mons)},
		"osdmap": osdCounts(s),
		"pgmap":  pgSummary(s),
		"fsmap":  object{"epoch": 1, "by_rank": []any{}, "up:standby": 0},
		// In Zeph, the leading monitor does the job of Ceph's mgr.
		"mgrmap":          object{"available": s.Mons.Leader != "", "num_standbys": 0, "modules": []any{}, "services": object{}},
		"servicemap":      object{"epoch": 1, "modified": "0.000000", "services": object{}},
		"progress_events": object{},
	}
	answer["quorum"], answer["quorum_names"] = quorumOf(mons)
	return answer, nil
}}

// osdCounts counts OSDs as in Ceph's osdmap section.
func osdCounts(s *status.Status) object {
	remapped := 0
	for _, n := range s.PGs.States {
		if strings.Contains(n.State, "remapped") {
			remapped += n.Count
		}
	}
	return object{"epoch": s.Epoch, "num_osds": s.OSDs.Total, "num_up_osds": s.OSDs.Up, "num_in_osds": s.OSDs.In, "num_remapped_pgs": remapped}
}

// pgSummary returns Ceph's pgmap section. Like Ceph, it omits counters that are zero because the cluster is healthy or
// idle.
func pgSummary(s *status.Status) object {
	states, inactive, unknown := []object{}, 0, 0
	for _, n := range s.PGs.States {
		states = append(states, object{"state_name": n.State, "count": n.Count})
		switch words := strings.Split(n.State, "+"); {
		case slices.Contains(words, "unknown"):
			unknown += n.Count
		case !slices.Contains(words, "active"):
			inactive += n.Count
		}
	}
	sum := object{
		"pgs_by_state": states, "num_pgs": s.PGs.Total, "num_pools": s.Data.Pools, "num_objects": s.Data.Objects, "data_bytes": s.Data.StoredBytes,
		"bytes_used": s.Data.UsedBytes, "bytes_avail": s.Data.AvailBytes, "bytes_total": s.Data.SizeBytes,
	}
	ratio := func(name string, part, whole uint64) {
		if part > 0 && whole > 0 {
			sum[name] = float64(part) / float64(whole)
		}
	}
	ratio("unknown_pgs_ratio", uint64(unknown), uint64(s.PGs.Total))
	ratio("inactive_pgs_ratio", uint64(inactive), uint64(s.PGs.Total))
	for name, n := range map[string]uint64{"degraded": s.PGs.Degraded, "misplaced": s.PGs.Misplaced, "unfound": s.PGs.Unfound} {
		whole := s.PGs.Copies
		if name == "unfound" {
			whole = s.Data.Objects
		}
		if n > 0 {
			sum[name+"_objects"], sum[name+"_total"] = n, whole
			ratio(name+"_ratio", n, whole)
		}
	}
	recovering := uint64(0)
	for _, m := range s.Moving {
		recovering += m.Rate
	}
	for name, n := range map[string]uint64{
		"read_bytes_sec": s.IO.ReadBytes, "write_bytes_sec": s.IO.WriteBytes, "read_op_per_sec": s.IO.ReadOps, "write_op_per_sec": s.IO.WriteOps,
		"recovering_bytes_per_sec": recovering,
	} {
		if n > 0 {
			sum[name] = n
		}
	}
	return sum
}

var (
	cephHealth       = &cephAnswer{json: answerFrom("health", func(h *status.Health) any { return healthObject(h, false) })}
	cephHealthDetail = &cephAnswer{json: answerFrom("health", func(h *status.Health) any { return healthObject(h, true) })}
)

// healthObject returns the cluster's health in Ceph's format. Ceph has no HEALTH_UNKNOWN, so that state becomes a
// warning with its own check.
func healthObject(h *status.Health, detail bool) object {
	checks := object{}
	add := func(code, severity, summary string, count int, lines []string) {
		check := object{"severity": severity, "summary": object{"message": summary, "count": count}, "muted": false}
		if detail {
			messages := []object{}
			for _, line := range lines {
				messages = append(messages, object{"message": line})
			}
			check["detail"] = messages
		}
		checks[code] = check
	}
	for _, c := range h.Checks {
		add(c.Code, c.Severity, c.Summary, max(c.Count, len(c.Detail), 1), c.Detail)
		checks[c.Code].(object)["muted"] = c.Muted
	}
	mutes := []object{}
	for _, m := range h.Mutes {
		mutes = append(mutes, object{"code": m.Code, "sticky": m.Sticky})
	}
	state := h.Status
	if state == status.Unknown {
		state = status.Warn
		add("OSD_NO_REPORT", status.Warn, "the new leader is waiting for reports from "+render.Plural(len(h.Waiting), "OSD"), len(h.Waiting), nil)
	}
	return object{"status": state, "checks": checks, "mutes": mutes}
}
