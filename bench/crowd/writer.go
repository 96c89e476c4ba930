package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/loadgen"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

const (
	objects    = 64
	objectSize = 4096
)

func object(i int) string { return fmt.Sprintf("o%02d", i) }

// writer writes objects sequentially at a steady pace.
type writer struct {
	client *client.Client
	pool   client.Pool
	upFrom map[osdmap.OSDID]osdmap.Epoch // the epoch in which each OSD came up, as known when the writer started
	*loadgen.Driver
}

// newWriter writes each object once, and then keeps writing in the background. rate is the number of writes per second;
// 0 means unthrottled.
func newWriter(ctx context.Context, l *lab.Lab, rate int) (*writer, error) {
	c, err := l.Connect(ctx)
	if err != nil {
		return nil, err
	}
	w := &writer{client: c}
	if w.pool, err = c.Pool(ctx, "demo"); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	for i := range objects {
		if err := w.write(ctx, i); err != nil {
			return nil, errors.Join(err, c.Close())
		}
	}
	if w.upFrom, err = w.up(ctx); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	load := loadgen.Load{Workers: 1, Op: func(ctx context.Context, _, n int) error { return w.write(ctx, n%objects) }}
	if rate > 0 {
		load.Interval = func() time.Duration { return time.Second / time.Duration(rate) }
	}
	w.Driver = load.Start(ctx)
	return w, nil
}

func (w *writer) write(ctx context.Context, i int) error {
	_, err := w.pool.Put(ctx, object(i), bytes.NewReader(make([]byte, objectSize)), client.PutOptions{})
	return err
}

// up returns the OSDs that are up, and the epoch in which each came up.
func (w *writer) up(ctx context.Context) (map[osdmap.OSDID]osdmap.Epoch, error) {
	m, err := w.client.Map(ctx, client.MapOptions{Fresh: true})
	if err != nil {
		return nil, err
	}
	from := map[osdmap.OSDID]osdmap.Epoch{}
	for id, osd := range m.OSDs() {
		if osd.Up {
			from[id] = osd.UpFrom
		}
	}
	return from, nil
}

// downs returns an error that names the OSDs that were marked down since the writer started.
func (w *writer) downs() error {
	now, err := w.up(context.Background())
	if err != nil {
		return err
	}
	var errs []error
	for id, from := range w.upFrom {
		if now[id] != from {
			errs = append(errs, fmt.Errorf("%v was marked down", id))
		}
	}
	return errors.Join(errs...)
}
