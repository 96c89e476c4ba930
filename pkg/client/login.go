package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"zeph/internal/core"
	"zeph/internal/net/auth"
	"zeph/internal/run/realtime"
	"zeph/pkg/wire"
)

// Login describes how a person or service logs in.
type Login struct {
	Token string                  // OIDC token; if empty, the user approves the login on the issuer's web page
	Show  func(page, code string) // displays the issuer's URL and the code to enter; may be nil if Token is set

	// Key is the key from the previous login. Reusing it lets processes that have already loaded the keyring file keep
	// working after the new login. If Key is zero, a new key is generated.
	Key Key
}

// LogIn logs in as client.NAME, where NAME is cfg.Name. It returns a keyring entry that clients can connect with until
// the login expires. It blocks until the user completes the login or ctx is done.
func LogIn(ctx context.Context, cfg Config, l Login) (*KeyringEntry, error) {
	name := "client." + cfg.Name
	entity, err := wire.ParseEntity(name)
	if err != nil {
		return nil, fmt.Errorf("log in: %w", err)
	}
	if err := cfg.prepareTransport(); err != nil {
		return nil, fmt.Errorf("log in: %w", err)
	}
	cluster, err := cfg.Cluster.Keys.ClusterKeys(name)
	if err != nil {
		return nil, fmt.Errorf("log in: %w", err)
	}
	e := &auth.Entry{Name: name, Key: l.Key, Cluster: cluster}
	if e.Key.IsZero() {
		e.Key = auth.NewKey()
	}
	answers := make(chan ticketAnswer, 1)
	w, err := realtime.New(realtime.Config{
		Entity: entity, Auth: &realtime.Auth{Key: e.Key, Cluster: cluster}, FSID: cfg.Cluster.FSID, Transport: cfg.Transport,
		Monitors: cfg.Cluster.Dests(), Limits: cfg.Limits, Software: cfg.Software, Logger: cfg.Logger,
		Other: func(e core.Effect) { answers <- e.(ticketAnswer) },
	})
	if err != nil {
		return nil, fmt.Errorf("log in: %w", err)
	}
	run, stop := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		w.Run(run, &ticketCore{mons: cfg.Cluster.Dests()})
	}()
	defer func() {
		stop()
		<-ended
	}()

	ask := &wire.TicketAsk{Token: l.Token, Begin: l.Token == ""}
	// The poll interval is RFC 8628's default until the monitors send one.
	every := wire.Millis(5000)
	for {
		w.Post(ticketRequest{ask, cmp.Or(cfg.Timeout, 30*time.Second)})
		var a ticketAnswer
		select {
		case a = <-answers:
		case <-ctx.Done():
			return nil, fmt.Errorf("log in: %w", context.Cause(ctx))
		}
		switch {
		case a.err != nil:
			return nil, fmt.Errorf("log in: %w", a.err)
		case len(a.reply.Ticket) > 0:
			if _, err := auth.OpenTicket(a.reply.Ticket, cluster); err != nil {
				return nil, fmt.Errorf("log in: %w", err)
			}
			e.Ticket = a.reply.Ticket
			return e, nil
		case a.reply.Device == "":
			return nil, errors.New("log in: the cluster has no keys yet, so logins are not possible")
		case a.reply.URL != "":
			l.Show(a.reply.URL, a.reply.Code)
		}
		ask, every = &wire.TicketAsk{Device: a.reply.Device}, cmp.Or(a.reply.Every, every)
		select {
		case <-time.After(time.Duration(every) * time.Millisecond):
		case <-ctx.Done():
			return nil, fmt.Errorf("log in: %w", context.Cause(ctx))
		}
	}
}

// ticketCore is the state machine of a client that only logs in. It tries each monitor in turn until one replies.
type ticketCore struct {
	mons  []core.Dest
	calls uint64 // number of calls so far; serves as the call's token and selects the next monitor
	ask   *wire.TicketAsk
	until time.Duration // when to give up
}

// ticketRequest is the event that starts a request. The result is a ticketAnswer effect.
type ticketRequest struct {
	ask     *wire.TicketAsk
	timeout time.Duration
}

type ticketAnswer struct {
	reply *wire.TicketReply
	err   error
}

const (
	// Timeout per monitor. It is long because the monitor may have to contact the OIDC issuer.
	ticketTimeout = 12 * time.Second
	ticketPause   = 300 * time.Millisecond // delay before trying the next monitor
)

func (c *ticketCore) Step(now core.Time, ev core.Event) []core.Effect {
	switch ev := ev.(type) {
	case ticketRequest:
		c.ask, c.until = ev.ask, now.Mono+ev.timeout
		return c.call()
	case core.Fired:
		c.calls++
		return c.call()
	case core.Answered:
		reply, _ := ev.Body.(*wire.TicketReply)
		refused := (*wire.Error)(nil)
		rejected := errors.As(ev.Err, &refused) && refused.Code.Outcome() == wire.Definite
		if ev.Err == nil || rejected || now.After(c.until) {
			return []core.Effect{ticketAnswer{reply, ev.Err}}
		}
		return []core.Effect{core.SetTimer{At: now.Mono + ticketPause}}
	case core.Received:
		if ev.Request != 0 {
			return []core.Effect{core.Fail{To: ev.Request, Err: wire.NoHandler.Errorf("a client does not serve requests")}}
		}
	case core.Stop:
		return []core.Effect{core.Exit{}}
	}
	return nil
}

func (c *ticketCore) call() []core.Effect {
	to := c.mons[c.calls%uint64(len(c.mons))]
	return []core.Effect{core.Call{
		Send: core.Send{To: to, Class: wire.Control, Type: wire.TypeTicket, Body: c.ask}, Token: core.Token{N: c.calls}, Timeout: ticketTimeout,
	}}
}
