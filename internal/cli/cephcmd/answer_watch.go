package cephcmd

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"zeph/pkg/client"
)

// radosWatch prints notifications until it reads a line or EOF from stdin. Like rados, it acknowledges each
// notification by echoing its payload.
var radosWatch = reading(func(ctx context.Context, r *objectRead) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	prompted := false
	for ev, err := range r.pool.Watch(ctx, r.name) {
		switch {
		case errors.Is(err, context.Canceled):
			return nil
		case err != nil:
			return err
		case !prompted:
			prompted = true
			r.line("press enter to exit...")
			go func() {
				r.a.Stdin.Read(make([]byte, 1))
				cancel()
			}()
		case ev.Kind == client.Lapsed:
			r.line(fmt.Sprintf("ERROR cookie %d err (107) Transport endpoint is not connected", ev.Cookie))
		case ev.Kind == client.Notified:
			r.line(fmt.Sprintf("NOTIFY cookie %d notify_id %d from %d", ev.Cookie, ev.NotifyID.Request, ev.NotifyID.GID))
			r.hexdump(ev.Payload)
			if err := ev.Reply(ev.Payload); err != nil {
				r.a.Warn("the payload is acknowledged but not echoed: %v", err)
			}
		}
		if err := r.out.Flush(); err != nil {
			return err
		}
	}
	return nil
})

// radosNotify sends a message in Ceph's string encoding, which starts with a 32-bit length.
var radosNotify = reading(func(ctx context.Context, r *objectRead) error {
	message := r.given["MESSAGE"][0]
	payload := append(binary.LittleEndian.AppendUint32(nil, uint32(len(message))), message...)
	watchers, err := r.pool.Notify(ctx, r.name, payload)
	for _, w := range watchers {
		if w.Lapsed || w.Late {
			r.line(fmt.Sprintf("timeout client.%d cookie %d", w.GID, w.Cookie))
			continue
		}
		r.line(fmt.Sprintf("reply client.%d cookie %d : %d bytes", w.GID, w.Cookie, len(w.Reply)))
		r.hexdump(w.Reply)
	}
	return err
})

// radosWatchers lists an object's watchers. It shows each client's name in place of the address that rados shows,
// because Zeph clients have no listening address.
var radosWatchers = reading(func(ctx context.Context, r *objectRead) error {
	watchers, err := r.pool.Watchers(ctx, r.name)
	for _, w := range watchers {
		r.line(fmt.Sprintf("watcher=%s client.%d cookie=%d", w.Client, w.GID, w.Cookie))
	}
	return err
})
