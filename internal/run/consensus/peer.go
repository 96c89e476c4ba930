package consensus

import (
	"bytes"
	"strings"

	"github.com/hashicorp/raft"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// MemberID returns a monitor's id in the log, which consists of its name and its store UUID (protocol 14.6). A monitor
// that has lost its store must rejoin under a new id, because it has forgotten its vote, and voting twice could elect
// two leaders in one term.
func MemberID(name, store string) string { return name + "/" + store }

// nameOf extracts the monitor name from a member ID.
func nameOf(id string) string {
	name, _, _ := strings.Cut(id, "/")
	return name
}

// storeOf extracts the store UUID from a member ID.
func storeOf(id string) string {
	_, store, _ := strings.Cut(id, "/")
	return store
}

func entityOf(id string) wire.Entity {
	e, _ := wire.ParseEntity("mon." + nameOf(id)) // the zero entity if the id is invalid
	return e
}

// encodePeer encodes a member's id and address for raft's messages. Raft records its vote as these bytes, so including
// the id ties the vote to a member and not just to an address.
func encodePeer(id raft.ServerID, addr raft.ServerAddress) []byte {
	return []byte(string(id) + "\n" + string(addr))
}

func decodePeer(b []byte) raft.ServerAddress {
	return raft.ServerAddress(b[bytes.IndexByte(b, '\n')+1:])
}

func memberOf(s raft.Server) core.Member {
	return core.Member{Name: nameOf(string(s.ID)), ID: string(s.ID), Addr: string(s.Address), Voter: s.Suffrage == raft.Voter}
}

func membersOf(c raft.Configuration) []core.Member {
	members := make([]core.Member, 0, len(c.Servers))
	for _, s := range c.Servers {
		members = append(members, memberOf(s))
	}
	return members
}

func configurationOf(members []core.Member) raft.Configuration {
	var c raft.Configuration
	for _, m := range members {
		s := raft.Server{ID: raft.ServerID(m.ID), Address: raft.ServerAddress(m.Addr), Suffrage: raft.Nonvoter}
		if m.Voter {
			s.Suffrage = raft.Voter
		}
		c.Servers = append(c.Servers, s)
	}
	return c
}
