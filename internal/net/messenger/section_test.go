package messenger

import (
	"bytes"
	"io"
	"math/rand/v2"
	"testing"
)

// shortConn accepts a random number of bytes in each write.
type shortConn struct {
	Conn
	rand *rand.Rand
	got  []byte
}

func (c *shortConn) Writev(bufs [][]byte, _ bool) (int, error) {
	all := bytes.Join(bufs, nil)
	n := min(len(all), 1+c.rand.IntN(100_000))
	c.got = append(c.got, all[:n]...)
	return n, nil
}

// Sections are written in order with the other parts. Bytes that are missing from the file are sent as zeros, so that
// the frames after them stay intact.
func TestBatchWritesSections(t *testing.T) {
	content := make([]byte, 3*len(zeros))
	rand.NewChaCha8([32]byte{}).Read(content)
	var b batch
	var want []byte
	for _, s := range []struct{ off, n int }{{5, 1}, {4096, 2*len(zeros) + 7}, {len(content) - 10, 5000}, {0, 70_000}} {
		b.commit(append(b.reserve(4), "head"...))
		b.addSection(io.NewSectionReader(bytes.NewReader(content), int64(s.off), int64(s.n)))
		data := make([]byte, s.n)
		copy(data, content[s.off:])
		want = append(append(want, "head"...), data...)
	}
	c := &shortConn{rand: rand.New(rand.NewPCG(1, 2))}
	for !b.empty() {
		n, err := b.writeTo(c, true)
		if err != nil {
			t.Fatal(err)
		}
		b.advance(n)
	}
	if !bytes.Equal(c.got, want) {
		t.Errorf("the %d bytes written differ from the %d added", len(c.got), len(want))
	}
}
