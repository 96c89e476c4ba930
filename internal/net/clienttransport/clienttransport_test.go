package clienttransport

import (
	"strings"
	"testing"

	"zeph/internal/net/messenger/zmq"
	_ "zeph/internal/test/testenv"
)

func TestNew(t *testing.T) {
	for _, c := range []struct{ name, variable, want string }{
		{"", "", "zmq"},
		{"", "zmq4", "zmq4"},
		{"zmq", "zmq4", "zmq"},
		{"zmq4", "", "zmq4"},
		{"", "inproc", `$ZEPH_MESSENGER: unknown messenger "inproc"`},
	} {
		t.Setenv(Variable, c.variable)
		transport, err := New(c.name, zmq.Settings{})
		if err != nil && !strings.HasPrefix(err.Error(), c.want+":") {
			t.Errorf("%+v: %v", c, err)
		}
		if err == nil && transport.Name() != c.want {
			t.Errorf("%+v: got %s", c, transport.Name())
		}
	}
}
