package serve

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/lab/chaos/faults"
	"zeph/internal/run/guarded"
	"zeph/internal/sim/scenario"
	"zeph/internal/web/ui"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// Act is the web UI's permission level for making changes.
type Act string

// The permission levels.
const (
	None     Act = "none"     // read-only
	Operator Act = "operator" // operator commands, such as marking an OSD out
	Faults   Act = "faults"   // operator commands plus load generation, cluster growth and fault injection; labs only
)

// Acts returns the values that ParseAct accepts.
func Acts() []string { return []string{string(None), string(Operator), string(Faults)} }

// ParseAct parses an Act.
func ParseAct(text string) (Act, error) {
	if !slices.Contains(Acts(), text) {
		return None, fmt.Errorf("%q: expected one of: %s", text, strings.Join(Acts(), ", "))
	}
	return Act(text), nil
}

const (
	maxStep  = 64 << 10         // maximum request size, in bytes
	stepTime = 40 * time.Second // timeout of one step; restarting a daemon can be slow
	undoTime = 2 * time.Second  // timeout for undoing each step when the server shuts down
)

// actions executes the steps that the web UI requests.
type actions struct {
	steps  *faults.Interactive
	verbs  []string
	cannot map[string]string // for each verb that this machine or lab does not support, the reason why
	feed   *feed
	with   *collector
	load   *load
	taken  taken

	isCompose bool // see Config.Compose

	life    context.Context // canceled when the server shuts down
	undoing sync.WaitGroup  // steps that are waiting to be undone
}

// about adds the actions that the web UI is permitted to perform to the About response.
func (a *actions) about(act Act, about *ui.About) {
	if act == None && !a.isCompose {
		return
	}
	a.verbs, about.Compose = faults.OperatorVerbs(), a.isCompose
	if act == Faults || about.Compose {
		can, cannot := a.steps.FaultVerbs()
		a.verbs = slices.Concat(a.verbs, can, []string{"load"})
		if act == Faults { // under Compose, no tool would make the others available
			a.cannot = cannot
		}
	}
	about.Verbs, about.Cannot = a.verbs, a.cannot
}

// requested returns the step in the request body. If the step is not allowed, it responds with an error and returns
// nil.
func (a *actions) requested(w http.ResponseWriter, r *http.Request) *scenario.Step {
	if err := a.check(r); err != nil {
		refuse(w, http.StatusForbidden, err)
		return nil
	}
	step, err := readStep(http.MaxBytesReader(w, r.Body, maxStep))
	switch {
	case err != nil:
	case a.cannot[step.Do] != "":
		err = fmt.Errorf("%s: %s", step.Do, a.cannot[step.Do])
	case !slices.Contains(a.verbs, step.Do):
		err = fmt.Errorf("%q: expected one of: %s", step.Do, strings.Join(a.verbs, ", "))
	}
	if err != nil {
		refuse(w, http.StatusBadRequest, err)
		return nil
	}
	return step
}

// preview responds with the data movement that the step in the request body would cause.
func (a *actions) preview(w http.ResponseWriter, r *http.Request) {
	step := a.requested(w, r)
	if step == nil {
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), askTimeout)
	defer cancel()
	c, err := a.with.connected(ctx)
	if err != nil {
		refuse(w, http.StatusServiceUnavailable, err)
		return
	}
	p, err := a.steps.Preview(ctx, step, c)
	if err != nil {
		refuse(w, codeOf(err), err)
		return
	}
	text, _ := json.Marshal(p) // cannot fail: p contains only strings and integers
	answer(w, text)
}

// do executes the step in the request body. If the guard rejects it, the error response has "confirm": true, and the
// web UI may repeat the request with ?yes=true.
func (a *actions) do(w http.ResponseWriter, r *http.Request) {
	step := a.requested(w, r)
	if step == nil {
		return
	}
	// Detach from the request's context, so that a step runs to completion even if the browser disconnects.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), stepTime)
	defer cancel()
	switch query := r.URL.RawQuery; query {
	case "":
		ctx = guarded.Want(ctx)
	case "yes=true":
	default:
		refuse(w, http.StatusBadRequest, fmt.Errorf("query %q: expected yes=true or none", query))
		return
	}
	if err := a.take(ctx, step); err != nil {
		refuse(w, http.StatusConflict, err)
		return
	}
	answer(w, []byte(`{"ok":true}`))
}

// check returns an error if a request of the owner may not make changes.
func (a *actions) check(r *http.Request) error {
	origin, err := url.Parse(r.Header.Get("Origin"))
	switch {
	case len(a.verbs) == 0:
		return errors.New("the web UI is read-only: to allow changes, start zeph serve with --act")
	case err != nil || origin.Host != r.Host || origin.Host == "":
		return fmt.Errorf("the request comes from another origin: %q, but its Host header is %q; a reverse proxy must "+
			"pass Host on (nginx: proxy_set_header Host $http_host), and zeph serve needs that name in --allow-host",
			r.Header.Get("Origin"), r.Host)
	}
	return nil
}

func readStep(body io.Reader) (*scenario.Step, error) {
	in := json.NewDecoder(body)
	in.DisallowUnknownFields()
	step := &scenario.Step{}
	if err := in.Decode(step); err != nil {
		return nil, fmt.Errorf("not a step: %w", err)
	}
	if step.At != 0 || step.After != 0 || step.When != nil || step.Until != nil {
		return nil, errors.New("steps from the web UI run immediately: expected no at, after, when or until")
	}
	return step, nil
}

// take executes a step and announces it to all browsers. A step with a duration is undone when the duration elapses or
// the server shuts down. Under Compose, a fault expires by itself instead, so it outlasts this server.
func (a *actions) take(ctx context.Context, step *scenario.Step) error {
	if step.Do == "load" {
		return a.switchLoad(ctx, step)
	}
	switch {
	case !a.isCompose:
	case fault.GatesMake(step.Do):
		step.For = cmp.Or(step.For, fault.DefaultDuration)
	case step.For != 0:
		return fmt.Errorf("%s: expected no key for: under Compose, only cut and delay take a duration", step.Do)
	}
	c, err := a.with.connected(ctx)
	if err != nil {
		return err
	}
	if err := a.steps.Pin(ctx, step, c, a.with.leader()); err != nil { // a replay has other primaries and leaders
		return err
	}
	record := takenStep{Step: *step}
	if slices.Contains([]string{"add", "create", "pool"}, step.Do) {
		if record.Before, err = shapeOf(ctx, c); err != nil {
			return err
		}
		defer a.noteShape(ctx, c)
	} else if a.with.leader() != "" && !a.taken.hasShape() {
		a.noteShape(ctx, c)
	}
	record.At = time.Now()
	undo, err := a.steps.Take(ctx, step, c, a.with.leader())
	if err != nil {
		return err
	}
	if !faults.IsInFaultHistory(step.Do) {
		if err := a.taken.add(record); err != nil {
			a.tellOwner(fmt.Sprintf("a copied scenario will be missing the step %v: %v", step, err))
		}
	}
	a.announce("", step)
	if undo != nil && step.For > 0 && !a.isCompose {
		a.undoing.Go(func() {
			limit := stepTime
			if lab.Sleep(a.life, step.For) != nil {
				limit = undoTime
			}
			ctx, cancel := context.WithTimeout(context.Background(), limit)
			defer cancel()
			if err := undo(ctx); err != nil {
				a.tellOwner(fmt.Sprintf("not undone: %v: %v", step, err))
				return
			}
			a.announce("undone: ", step)
		})
	}
	return nil
}

// switchLoad starts or stops the load generator. Unlike other steps, it is not added to the recorded scenario, because
// a scenario defines its own workload.
func (a *actions) switchLoad(ctx context.Context, step *scenario.Step) error {
	err := step.Validate()
	switch {
	case err != nil:
	case step.For != 0:
		err = errors.New("load: expected no key for: turn the load off with another step")
	case step.To == "on":
		err = a.load.start(ctx)
	default:
		a.load.stop()
	}
	if err == nil {
		a.announce("", step)
	}
	return err
}

// announce appends a step to the log shown in the web UI.
func (a *actions) announce(prefix string, step *scenario.Step) {
	a.say(logLine{stepLine(prefix + step.String()), step.Object == ""})
}

// tellOwner appends a line that visitors do not see, because it may name an object.
func (a *actions) tellOwner(text string) { a.say(logLine{LogLine: stepLine(text)}) }

func (a *actions) say(line logLine) {
	a.feed.say(line)
	a.with.outdate()
}

func stepLine(text string) status.LogLine {
	now := osdmap.UnixMilli(time.Now().UnixMilli())
	return status.LogLine{TimeMS: now, Level: "info", Channel: "step", Who: "page", Text: text}
}
