package zmq_test

import (
	"bytes"
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// proxy forwards TCP connections to an endpoint, and counts how often certain words are sent.
type proxy struct {
	listener   net.Listener
	to         string
	newer      bool // changes the endpoint's greeting from ZMTP 3.0 to 3.1
	words      map[string]*[2]atomic.Int64
	goroutines sync.WaitGroup
}

// The two sides of a connection.
const (
	dialler = iota
	endpoint
)

// startProxy starts a proxy in front of an endpoint.
func startProxy(t testing.TB, at string, newer bool, words ...string) *proxy {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &proxy{listener: l, to: strings.TrimPrefix(at, "tcp://"), newer: newer, words: make(map[string]*[2]atomic.Int64)}
	for _, w := range words {
		p.words[w] = new([2]atomic.Int64)
	}
	p.goroutines.Go(p.run)
	t.Cleanup(func() {
		_ = l.Close()
		p.goroutines.Wait() // both ends of all connections are closed by now
	})
	return p
}

func (p *proxy) endpoint() string { return "tcp://" + p.listener.Addr().String() }

// count returns how often one side has sent a word.
func (p *proxy) count(by int, word string) int { return int(p.words[word][by].Load()) }

func (p *proxy) run() {
	for {
		from, err := p.listener.Accept()
		if err != nil {
			return
		}
		to, err := net.Dial("tcp", p.to)
		if err != nil {
			_ = from.Close()
			continue
		}
		p.goroutines.Go(func() { p.pass(from, to, dialler) })
		p.goroutines.Go(func() { p.pass(to, from, endpoint) })
	}
}

// minorAt is the offset of the minor version in a greeting.
const minorAt = 11

func (p *proxy) pass(from, to net.Conn, by int) {
	defer from.Close()
	defer to.Close()
	tails := make(map[string][]byte) // the last bytes read, keyed by word, because a word may span two reads
	buf := make([]byte, 64<<10)
	for at := 0; ; {
		n, err := from.Read(buf)
		b := buf[:n]
		if i := minorAt - at; p.newer && by == endpoint && i >= 0 && i < n {
			b[i] = 1
		}
		at += n
		for w, count := range p.words {
			seen := append(tails[w], b...)
			count[by].Add(int64(bytes.Count(seen, []byte(w))))
			tails[w] = bytes.Clone(seen[max(0, len(seen)-len(w)+1):])
		}
		if _, werr := to.Write(b); errors.Join(err, werr) != nil {
			return
		}
	}
}
