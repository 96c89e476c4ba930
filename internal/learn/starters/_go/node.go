// The connection between your OSD and the simulator. You do not need to change this file; protocol.md describes it.

package main

import (
	"bufio"
	"encoding/json"
	"io"
	"log"
	"os"
)

// Request is a client's request.
type Request struct {
	Client string `json:"client"`
	ID     int    `json:"id"` // increases with each new request of this client; a resent request keeps its id
	Op     string `json:"op"` // "read", "write" or "append"
	Object string `json:"object"`
	Value  string `json:"value"` // empty for a read
}

// Interval is an epoch of the PG.
type Interval struct {
	Epoch  int   `json:"epoch"`
	Acting []int `json:"acting"` // the OSDs that serve the PG, primary first; in lab 10 it can be empty
}

// Map is the current epoch, together with all earlier ones.
type Map struct {
	Interval
	MinSize int        `json:"min_size"`
	Past    []Interval `json:"past"` // oldest first
}

// Node executes an OSD's effects.
type Node struct {
	ID  int // this OSD's number
	Now int // virtual time, in milliseconds

	out       *json.Encoder
	callbacks map[int]func()
	lastID    int
}

type effect map[string]any

// Send sends a message to another OSD. It may be lost, delayed or repeated.
func (n *Node) Send(to int, m Message) { n.emit(effect{"effect": "send", "to": to, "message": m}) }

// Reply tells the client that its request has succeeded. For a read, value is the result.
func (n *Node) Reply(r Request, value string) {
	n.emit(effect{"effect": "reply", "client": r.Client, "id": r.ID, "value": value})
}

// After calls then once, after ms milliseconds.
func (n *Node) After(ms int, then func()) {
	n.emit(effect{"effect": "timer", "id": n.remember(then), "ms": ms})
}

// Store sets keys in the store, all or none. A nil value deletes a key. A crash may undo the changes until a Sync has
// completed.
func (n *Node) Store(changes map[string]any) { n.emit(effect{"effect": "store", "set": changes}) }

// Sync calls then once everything stored so far is durable.
func (n *Node) Sync(then func()) { n.emit(effect{"effect": "sync", "id": n.remember(then)}) }

func (n *Node) remember(then func()) int {
	n.lastID++
	n.callbacks[n.lastID] = then
	return n.lastID
}

func (n *Node) emit(e effect) { must(n.out.Encode(e)) }

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	in, out := json.NewDecoder(os.Stdin), bufio.NewWriter(os.Stdout)
	os.Stdout = os.Stderr // Standard output is for effects, so redirect fmt.Println.
	log.SetFlags(0)
	o := &OSD{Node: Node{out: json.NewEncoder(out), callbacks: map[int]func(){}}}
	for {
		var e struct {
			Request
			Map
			Event          string
			Now, OSD, From int
			Disk           map[string]json.RawMessage
			Message        Message
		}
		err := in.Decode(&e)
		if err == io.EOF {
			return
		}
		must(err)
		o.Now = e.Now
		switch e.Event {
		case "start":
			o.ID = e.OSD
			o.OnStart(e.Disk)
		case "map":
			o.OnMap(e.Map)
		case "request":
			o.OnRequest(e.Request)
		case "message":
			o.OnMessage(e.From, e.Message)
		case "peek":
			o.emit(effect{"effect": "show", "value": o.OnPeek(e.Object)})
		case "timer", "synced":
			then := o.callbacks[e.ID]
			delete(o.callbacks, e.ID)
			then()
		}
		o.emit(effect{"effect": "done"})
		must(out.Flush())
	}
}
