package sim

import (
	"errors"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon"
	"zeph/internal/core/objecter"
	"zeph/internal/core/paged"
	"zeph/internal/sim/policy"
	"zeph/pkg/wire"
)

// policyFails is the violation of a run that its policy has aborted.
const policyFails = "the policy fails"

// policyClient is the name of the client through which a policy acts.
const policyClient = "policy"

// policyHost implements policy.Cluster with a client of its own, so a policy learns only what the daemons tell it.
type policyHost struct {
	client   *client
	operator *operator
	story    *story

	end      func()
	hasEnded bool
	aborted  bool
	changes  int              // commands in flight that change something
	undos    []policy.Command // to send at the end
}

// undoneBy maps the commands that could keep the cluster from healing to their opposites, which take the same arguments.
var undoneBy = map[string]string{"flag set": "flag unset", "osd set-group": "osd unset-group", "balancer on": "balancer off"}

// startPolicy starts the policy, if the run has one.
func (r *Running) startPolicy() {
	c := r.c
	if c.opt.Policy == nil {
		return
	}
	r.policy = &policyHost{client: r.clients.add(policyClient, true), operator: r.operator, story: r.story}
	r.policy.client.n.Start()
	onCommit := c.log.onCommit
	c.log.onCommit = func(before, after core.State) {
		onCommit(before, after)
		c.followPools(after.(*mon.State))
	}
	r.policy.end = c.opt.Policy.Start(r.policy)
}

// followPools tells the checkers of the changes that a policy may have made to the pools, as a step does.
func (c *Cluster) followPools(s *mon.State) {
	if s.Map() == nil || c.cfg.hasFault("pool") { // that fault stays within the scenario's limits, which must not change
		return
	}
	for i := range c.pools {
		p := &c.pools[i]
		if now, ok := s.Map().Pool(p.id); ok {
			p.Size, p.MinSize = int(now.Size), min(p.MinSize, int(now.MinSize))
			c.longestSetLease = max(c.longestSetLease, time.Duration(now.LeaseMS())*time.Millisecond)
		}
	}
	c.cfg.Size, c.cfg.MinSize = c.pools[0].Size, c.pools[0].MinSize
}

// finish ends the policy, and undoes its flags. A nil host does nothing.
func (h *policyHost) finish() {
	if h == nil {
		return
	}
	h.end()
	h.hasEnded = true
	// A change that was applied later could undo the cleanup at the end of the faults.
	h.client.c.runUntil(policy.Timeout, func() bool { return h.changes == 0 })
	for _, undo := range h.undos {
		var args []string
		for _, a := range undo.Args {
			args = append(args, a.Name, a.Value)
		}
		h.operator.commandUntilDone(undo.Name, args...)
	}
}

func (h *policyHost) hasAborted() bool { return h != nil && h.aborted }

func (h *policyHost) Now() time.Duration { return h.client.c.w.now - h.client.c.began }

func (h *policyHost) After(d time.Duration, then func()) {
	h.client.c.w.After(d, func() {
		if !h.hasEnded {
			then()
		}
	})
}

func (h *policyHost) Narrate(text string) { h.story.narrate("policy", text) }

func (h *policyHost) Abort(why string) {
	h.operator.violation(policyFails, why)
	h.aborted, h.client.c.w.halted = true, true
}

func (h *policyHost) Command(c *policy.Command, then func(policy.Answer, error)) {
	if c.IsChange {
		h.changes++
	}
	h.fetch(c, new(paged.Fetch), func(a policy.Answer, err error) {
		if c.IsChange {
			h.changes--
		}
		isSame := func(u policy.Command) bool { return u.Name == undoneBy[c.Name] && slices.Equal(u.Args, c.Args) }
		mayBeApplied := outcomeFor(err) != 0
		if undoneBy[c.Name] != "" && mayBeApplied && !slices.ContainsFunc(h.undos, isSame) {
			h.undos = append(h.undos, policy.Command{Name: undoneBy[c.Name], Args: c.Args})
		}
		if !h.hasEnded {
			then(a, err)
		}
	})
}

// fetch sends a command, and repeats it until f has all pages of the reply.
func (h *policyHost) fetch(c *policy.Command, f *paged.Fetch, then func(policy.Answer, error)) {
	args := f.Args(c.Args)
	h.client.c.w.Note(h.client.n.name, "command", c.Name)
	h.client.submit(func(t core.Token) core.Event {
		if c.PG.Pool != 0 {
			return objecter.OSDCommand{Token: t, PG: c.PG, Name: c.Name, Args: args, Timeout: policy.Timeout}
		}
		return objecter.MonCommand{Token: t, Name: c.Name, Args: args, Timeout: policy.Timeout}
	}, func(d objecter.Done) {
		switch isComplete, err := f.Add(d.Body, d.Bulk, d.Err); {
		case errors.Is(err, paged.ErrGone) && !h.hasEnded:
			h.fetch(c, new(paged.Fetch), then)
		case err != nil:
			then(policy.Answer{}, err)
		case isComplete:
			then(policy.Answer{Text: f.First.Text, Epoch: f.First.Epoch, JSON: f.JSON}, nil)
		default:
			h.fetch(c, f, then)
		}
	})
}

func (h *policyHost) Request(r *policy.Request, then func(policy.Object, error)) {
	var steps []wire.Step
	if r.IfAbsent {
		steps = append(steps, wire.Step{Op: wire.StepAbsent})
	}
	if r.IfVersion != nil || r.Op == policy.Remove {
		steps = append(steps, wire.Step{Op: wire.StepExists})
	}
	if r.IfVersion != nil {
		steps = append(steps, wire.Step{Op: wire.StepIsVersion, Version: *r.IfVersion})
	}
	steps = append(steps, wire.Step{Op: policySteps[r.Op], Length: uint64(len(r.Data))})
	at := objecter.Object{Pool: objecter.Pool{Name: r.Pool}, Namespace: r.Namespace, Name: r.Name}
	h.client.submit(func(t core.Token) core.Event {
		if r.Op.Modifies() {
			return objecter.Write{Token: t, Object: at, Steps: steps, Bulk: r.Data, Timeout: policy.Timeout}
		}
		return objecter.Read{Token: t, Object: at, Steps: steps, Timeout: policy.Timeout}
	}, func(d objecter.Done) {
		var o policy.Object
		switch reply := d.Body.(type) {
		case *wire.WriteReply:
			o.Version = reply.Version
		case *wire.ReadReply:
			o = policy.Object{Version: reply.Version, Size: reply.Size, Data: d.Bulk}
		}
		if !h.hasEnded {
			then(o, d.Err)
		}
	})
}

var policySteps = map[policy.Op]wire.StepOp{
	policy.Read: wire.StepRead, policy.Stat: wire.StepStat, policy.Write: wire.StepWriteFull,
	policy.Append: wire.StepAppend, policy.Remove: wire.StepRemove,
}

// reportsAddr returns a monitor's reports endpoint. Only a policy reads the OSDs' load, so other runs have none.
func (c *Cluster) reportsAddr(mon string) string {
	if c.opt.Policy == nil {
		return ""
	}
	return "sim://mon." + mon + "/reports"
}

// report sends an OSD's report over its control session, whose delays and faults the real connection would share.
func (proc *process) report(e *core.Report) {
	proc.send(&core.Send{To: e.To, Class: wire.Control, Type: e.Type, Epoch: e.Epoch, Body: e.Body})
}

// randomNode picks any node but the policy's, so that a seed has the same faults with every policy.
func (w *World) randomNode(r *core.Rand) *Node {
	nodes := slices.DeleteFunc(slices.Clone(w.nodes), func(n *Node) bool { return n.name == "client."+policyClient })
	return nodes[r.IntN(len(nodes))]
}
