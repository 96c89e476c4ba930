package chaos

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"zeph/internal/lab/chaos/targets"
	"zeph/internal/sim/policy"
	"zeph/pkg/client"
)

// policyHost implements policy.Cluster on a real cluster. The cluster does not wait for the policy, whose callbacks
// queue up for one goroutine.
type policyHost struct {
	running   context.Context
	abort     context.CancelFunc
	client    *client.Client
	now       func() time.Duration
	callbacks chan func()
	waiting   sync.WaitGroup // a goroutine for each timer, command and request
}

// hostPolicy runs the plan's policy, if there is one, until running is done. abort ends the run.
func (r *run) hostPolicy(running context.Context, abort context.CancelFunc) error {
	if r.plan.Policy == nil {
		return nil
	}
	c, err := r.target.Connect(running, targets.ClientOptions{Name: "policy"})
	if err != nil {
		abort()
		return err
	}
	defer c.Close()
	h := &policyHost{running: running, abort: abort, client: c, now: r.clients.Now, callbacks: make(chan func())}
	defer h.waiting.Wait()
	end := r.plan.Policy.Start(h)
	defer end()
	for {
		select {
		case callback := <-h.callbacks:
			if running.Err() == nil { // otherwise it may report its own cancellation
				callback()
			}
		case <-running.Done():
			return nil
		}
	}
}

// await runs work in the background, for at most the given time, and then queues the callback that it returns.
func (h *policyHost) await(limit time.Duration, work func(context.Context) (callback func())) {
	h.waiting.Go(func() {
		ctx, cancel := context.WithTimeout(h.running, limit)
		defer cancel()
		select {
		case h.callbacks <- work(ctx):
		case <-h.running.Done():
		}
	})
}

func (h *policyHost) Now() time.Duration { return h.now() }

func (h *policyHost) Narrate(string) {} // a lab has no story

func (h *policyHost) Abort(string) { h.abort() }

func (h *policyHost) After(d time.Duration, then func()) {
	h.await(d, func(ctx context.Context) func() {
		<-ctx.Done()
		return then
	})
}

func (h *policyHost) Command(c *policy.Command, then func(policy.Answer, error)) {
	args := client.Args{}
	for _, a := range c.Args {
		args[a.Name] = a.Value
	}
	h.await(policy.Timeout, func(ctx context.Context) func() {
		var answer *client.Answer
		var err error
		if c.PG.Pool != 0 {
			answer, err = h.client.PGCommand(ctx, c.PG, c.Name, args)
		} else {
			answer, err = h.client.MonCommand(ctx, c.Name, args)
		}
		if err != nil {
			return func() { then(policy.Answer{}, asTimeout(err)) }
		}
		return func() { then(policy.Answer{Text: answer.Text, JSON: answer.JSON, Epoch: answer.Epoch}, nil) }
	})
}

func (h *policyHost) Request(r *policy.Request, then func(policy.Object, error)) {
	h.await(policy.Timeout, func(ctx context.Context) func() {
		o, err := h.send(ctx, r)
		return func() { then(o, asTimeout(err)) }
	})
}

// asTimeout makes an expired context look like the timeout that the simulator would report.
func asTimeout(err error) error {
	if errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, client.ErrTimeout) {
		return errors.Join(err, client.ErrTimeout)
	}
	return err
}

func (h *policyHost) send(ctx context.Context, r *policy.Request) (policy.Object, error) {
	pool, err := h.client.Pool(ctx, r.Pool)
	if err == nil {
		pool, err = pool.Namespace(r.Namespace)
	}
	if err != nil {
		return policy.Object{}, err
	}
	w := new(client.Write)
	if r.IfAbsent {
		w.Absent()
	}
	if r.IfVersion != nil {
		w.IsVersion(*r.IfVersion)
	}
	switch r.Op {
	case policy.Read:
		data, info, err := pool.Get(ctx, r.Name)
		return policy.Object{Version: info.Version, Size: info.Size, Data: data}, err
	case policy.Stat:
		info, err := pool.Stat(ctx, r.Name)
		return policy.Object{Version: info.Version, Size: info.Size}, err
	case policy.Write:
		w.WriteAt(0, r.Data).Truncate(uint64(len(r.Data)))
	case policy.Append:
		w.Append(r.Data)
	case policy.Remove:
		w.Exists().Remove()
	default:
		return policy.Object{}, fmt.Errorf("unknown operation %v", r.Op)
	}
	version, err := pool.Apply(ctx, r.Name, w)
	return policy.Object{Version: version}, err
}
