// Your OSD. So far it serves clients alone, and trusts the network. node.go has the methods that you can use.
//
// Handlers must not block or start goroutines. Go iterates over a map in random order, so never send from such a loop.
// Use fmt.Println for debugging.
package main

import (
	"encoding/json"
	"fmt"
)

// Message is what your OSDs send to each other. Add the fields that you need: with omitempty, diagrams stay short.
type Message struct {
	Type string `json:"type"`
}

// OSD is the state of one OSD. A crash erases it.
type OSD struct {
	Node
	current Map
	objects map[string]string
}

// OnStart is called first, with what the store holds. OnMap is called next.
func (o *OSD) OnStart(disk map[string]json.RawMessage) { o.objects = map[string]string{} }

// OnMap is called when the PG has a new epoch.
func (o *OSD) OnMap(m Map) { o.current = m }

// OnRequest is called when a client's request arrives.
func (o *OSD) OnRequest(r Request) {
	if len(o.current.Acting) == 0 || o.current.Acting[0] != o.ID {
		return // Only the primary serves clients. The client will try again.
	}
	switch r.Op {
	case "write":
		o.objects[r.Object] = r.Value
	case "append":
		o.objects[r.Object] += r.Value
	}
	o.Reply(r, o.objects[r.Object])
}

// OnMessage is called when another OSD's message arrives.
func (o *OSD) OnMessage(from int, m Message) { fmt.Println("from", from, m) }

// OnPeek gives the checker of lab 8 this OSD's own value of an object.
func (o *OSD) OnPeek(object string) string { return o.objects[object] }
