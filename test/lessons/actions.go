package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/internal/sim"
	"zeph/internal/sim/history"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// The time that passes after an action.
const (
	moment = 100 * time.Millisecond // enough for a request, but too short to detect a partition
	settle = 8 * time.Second        // enough to detect a failure, peer, wait for old leases and recover
)

func (st *stage) actAll(actions []string) error {
	for _, action := range actions {
		if err := st.act(strings.Fields(action)); err != nil {
			return fmt.Errorf("%s: %w", action, err)
		}
		st.pass(moment)
	}
	return nil
}

// act executes one action:
//
//	write CLIENT VALUE, append CLIENT VALUE, read CLIENT
//	cut NODE PEER…       partitions a node from the peers; "mute" blocks only what the node sends
//	heal NODE            reconnects a node
//	kill NODE            crashes the process; "stop" shuts it down gracefully, and "start" restarts it
//	unplug OSD           cuts the power, so that nothing it has sent arrives later
//	destroy OSD          crashes the process and destroys its disk
//	out OSD, lost OSD    an operator marks it out or lost
//	delete-unfound       an operator gives up the unfound objects
//	wait                 lets the cluster settle
func (st *stage) act(words []string) error {
	verb, value := words[0], ""
	if verb == "write" || verb == "append" {
		words, value = words[:len(words)-1], words[len(words)-1]
	}
	var nodes []*sim.Node
	for _, name := range words[1:] {
		if nodes = append(nodes, st.nodes[name]); st.nodes[name] == nil {
			return fmt.Errorf("there is no node %s", name)
		}
	}
	if len(nodes) == 0 {
		return st.actOnCluster(verb)
	}
	n := nodes[0]
	switch verb {
	case "write":
		st.request(n, history.Write, value)
	case "append":
		st.request(n, history.Append, value)
	case "read":
		st.request(n, history.Read, "")
	case "cut", "mute":
		for _, peer := range nodes[1:] {
			st.cut(n, peer)
			if verb == "cut" {
				st.cut(peer, n)
			}
		}
	case "heal":
		for _, link := range st.cuts {
			if link[0] == n || link[1] == n {
				st.w.Heal(link[0], link[1])
			}
		}
		st.spreadLatencies()
	case "kill":
		st.crash(n)
	case "unplug":
		n.Crash(true)
	case "destroy":
		st.crash(n)
		st.w.Note(n.Name(), "its disk is destroyed", "") // no script starts it again
	case "stop":
		n.Put(core.Stop{})
	case "start":
		n.Start()
	case "out", "lost":
		st.w.Note("client.operator", "command", "osd "+verb+" "+n.Name())
		args := []string{"id", strings.TrimPrefix(n.Name(), "osd.")}
		if verb == "lost" {
			args = append(args, "yes", "true")
		}
		return st.command(objecter.MonCommand{Name: "osd " + verb, Args: settings(args...)})
	default:
		return errors.New("unknown action")
	}
	return nil
}

func (st *stage) actOnCluster(verb string) error {
	switch verb {
	case "wait":
		st.pass(settle)
	case "delete-unfound":
		const name = "pg unfound delete"
		st.w.Note("client.operator", "command", name)
		st.nodes["operator"].Put(objecter.OSDCommand{
			Token: st.token(func(objecter.Done) {}), PG: thePG, Name: name, Args: settings("pg", thePG.String()),
		})
	default:
		return errors.New("unknown action")
	}
	return nil
}

func (st *stage) cut(from, to *sim.Node) {
	st.w.Cut(from, to, wire.AllClasses)
	st.cuts = append(st.cuts, [2]*sim.Node{from, to})
}

// crash kills a process. The operations of a client keep their unknown outcome.
func (st *stage) crash(n *sim.Node) {
	n.Crash(false)
	for _, op := range st.history {
		if op.Client == n.Name() && op.Outcome == history.Unknown {
			st.waiting--
		}
	}
}

// request starts a client's operation. In an erasure pool, the value is repeated to fill a stripe.
func (st *stage) request(client *sim.Node, kind history.Kind, value string) {
	if st.K > 0 && value != "" {
		value = strings.Repeat(value, st.K*store.BlockSize/len(value))
	}
	i := len(st.history)
	st.history = append(st.history, history.Operation{
		Client: client.Name(), Object: object, Kind: kind, Value: value, Outcome: history.Unknown, Begin: st.w.Now(),
	})
	st.waiting++
	token := st.token(func(d objecter.Done) {
		op := &st.history[i]
		op.End = st.w.Now()
		switch {
		case errors.Is(d.Err, wire.NotFound):
			op.Outcome = history.Missing
		case d.Err != nil:
			return
		case kind == history.Read:
			op.Outcome, op.Value = history.Done, string(d.Bulk)
		default:
			op.Outcome = history.Done
		}
		st.waiting--
	})
	at := objecter.Object{Pool: objecter.Pool{Name: pool}, Name: object}
	if kind == history.Read {
		client.Put(objecter.Read{Token: token, Object: at, Steps: []wire.Step{{Op: wire.StepRead, Length: 1 << 20}}})
		return
	}
	step := wire.Step{Op: wire.StepWriteFull, Length: uint64(len(value))}
	if kind == history.Append {
		step.Op = wire.StepAppend
	}
	client.Put(objecter.Write{Token: token, Object: at, Steps: []wire.Step{step}, Bulk: []byte(value)})
}
