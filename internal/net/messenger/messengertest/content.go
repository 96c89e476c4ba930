package messengertest

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"

	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// content describes a test message. It is embedded in the message's text, so that the receiver can verify the message.
type content struct {
	event string // the event that the message causes, such as "note 7"
	hold  bool
	bulk  int
}

// text returns the content in its wire format.
func (c content) text() string { return fmt.Sprintf("%s|%v|%d", c.event, c.hold, c.bulk) }

// pattern is the source of test payloads. Its length is prime, so it never lines up with a buffer or page boundary, and
// swapped buffers or pages show up as wrong data.
var pattern = func() []byte {
	b := make([]byte, 65521)
	rand.NewChaCha8([32]byte{}).Read(b)
	return b
}()

// fill fills b with the pattern, starting at an offset that depends on the message's id.
func fill(b []byte, id int) {
	for at := id * 4099 % len(pattern); len(b) > 0; at = 0 {
		b = b[copy(b, pattern[at:]):]
	}
}

// mismatch returns the index of the first byte that differs from what fill writes, or -1.
func mismatch(b []byte, id int) int {
	for at, done := id*4099%len(pattern), 0; done < len(b); at = 0 {
		n := min(len(b)-done, len(pattern)-at)
		if !bytes.Equal(b[done:done+n], pattern[at:at+n]) {
			for i := range n {
				if b[done+i] != pattern[at+i] {
					return done + i
				}
			}
		}
		done += n
	}
	return -1
}

// read verifies a message's bulk data and returns its content.
func read(m *messenger.Message) (content, error) {
	text, err := textOf(m)
	if err != nil {
		return content{}, err
	}
	parts := strings.Split(text, "|")
	if len(parts) != 3 {
		return content{}, fmt.Errorf("text %q", text)
	}
	c := content{event: parts[0], hold: parts[1] == "true"}
	if c.bulk, err = strconv.Atoi(parts[2]); err != nil {
		return content{}, err
	}
	return c, c.check(m.Bulk)
}

// textOf returns the text of an Echo or a Note.
func textOf(m *messenger.Message) (string, error) {
	if m.Type == wire.TypeEcho {
		var e wire.Echo
		err := m.Parse(&e)
		return e.Text, err
	}
	var n wire.Note
	err := m.Parse(&n)
	return n.Text, err
}

func (c content) check(bulk []byte) error {
	if len(bulk) != c.bulk {
		return fmt.Errorf("%s was sent with %d bytes of bulk, and received with %d", c.event, c.bulk, len(bulk))
	}
	if at := mismatch(bulk, c.id()); at >= 0 {
		return fmt.Errorf("%s: byte %d of its bulk is %#x, which was not sent", c.event, at, bulk[at])
	}
	return nil
}

// id returns the message id in c.event, such as 7 for "note 7".
func (c content) id() int {
	id, _ := strconv.Atoi(strings.Fields(c.event)[1])
	return id
}
