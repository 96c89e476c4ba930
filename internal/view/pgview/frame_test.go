package pgview

import (
	"bytes"
	"context"
	"encoding/hex"
	"io"
	"net"
	"strings"
	"testing"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/backend"
	"zeph/internal/net/messenger/zmq"
	"zeph/pkg/wire"
)

// TestEncodingIsWhatTheMessengerSends compares the frame that the web UI shows with the bytes on a TCP connection.
func TestEncodingIsWhatTheMessengerSends(t *testing.T) {
	write := &wire.Write{Target: wire.Target{Object: "x"}, Steps: []wire.Step{{Op: wire.StepWriteFull, Length: 1}}}
	c := &Content{Type: wire.TypeWrite, Body: write, Bulk: []byte("A")}
	shown, sent := encode(c), capture(t, c)
	if !bytes.Contains(sent, []byte("DEALER")) {
		t.Errorf("the client is no DEALER: %q", sent)
	}
	_, frame, _ := strings.Cut(hex.EncodeToString(sent), shown.Prefix.Hex+shown.Header.Hex)
	frame = shown.Header.Hex + frame
	for _, part := range []Excerpt{shown.Header, shown.Body, shown.Bulk} {
		if part.Hex == "" || len(frame) < 2*part.Size || !strings.HasPrefix(frame, part.Hex) {
			t.Fatalf("the web UI shows %+v, but the client sent %x", shown, sent)
		}
		frame = frame[2*part.Size:]
	}

	c.Bulk = make([]byte, 200)
	if shown := encode(c); shown != nil {
		t.Errorf("a long frame is shown as a short one: %+v", shown)
	}
}

// capture makes a request through a proxy, and returns all that the client has sent.
func capture(t *testing.T, c *Content) []byte {
	osd, name := startMessenger(t, "osd.0", messenger.Config{
		GID:    1,
		Listen: map[string]string{"data": "tcp://127.0.0.1:0"},
		Handler: func(m *messenger.Message) {
			defer m.Release()
			m.Reply(&messenger.Message{Body: wire.AppendBody(nil, &wire.WriteReply{})})
		},
	})
	proxy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer proxy.Close()
	sent := make(chan []byte, 1)
	go func() { sent <- relay(proxy, strings.TrimPrefix(osd.Addrs()["data"], "tcp://")) }()

	client, _ := startMessenger(t, "client.admin", messenger.Config{GID: 2})
	peer := messenger.Peer{Entity: name, GID: 1, Addrs: map[string]string{"data": "tcp://" + proxy.Addr().String()}}
	request := &messenger.Message{Header: wire.Header{Type: c.Type}, Body: wire.AppendBody(nil, c.Body), Bulk: c.Bulk}
	link := client.Link(peer, wire.Data)
	reply, err := link.Call(t.Context(), request)
	if err != nil {
		t.Fatal(err)
	}
	reply.Release()
	link.Close()
	return <-sent
}

func startMessenger(t *testing.T, name string, config messenger.Config) (*messenger.Messenger, wire.Entity) {
	var err error
	if config.Entity, err = wire.ParseEntity(name); err != nil {
		t.Fatal(err)
	}
	if config.Transport, err = backend.Named("zmq", zmq.Settings{}); err != nil {
		t.Fatal(err)
	}
	m, err := messenger.New(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { m.Close(context.Background()) })
	return m, config.Entity
}

// relay forwards one connection to an address, and returns what its client has sent.
func relay(proxy net.Listener, address string) []byte {
	client, err := proxy.Accept()
	if err != nil {
		return nil
	}
	defer client.Close()
	server, err := net.Dial("tcp", address)
	if err != nil {
		return nil
	}
	defer server.Close()
	go io.Copy(client, server)
	sent, _ := io.ReadAll(io.TeeReader(client, server))
	return sent
}
