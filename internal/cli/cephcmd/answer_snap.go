package cephcmd

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"zeph/internal/cli/app"
	"zeph/pkg/client"
)

// radosSnaps prints a pool's snapshots as "rados lssnap" does, which ignores --format.
var radosSnaps = &cephAnswer{run: func(ctx context.Context, a *app.App, given arguments, _ *translation) error {
	c, err := a.Open(ctx, a)
	if err != nil {
		return err
	}
	defer c.Close()
	pool, err := c.Pool(ctx, given["POOL"][0])
	if err != nil {
		return err
	}
	snaps, err := pool.Snaps(ctx)
	if err != nil {
		return err
	}
	out := bufio.NewWriter(a.Stdout)
	for _, s := range snaps {
		fmt.Fprintf(out, "%d\t%s\t%s\n", s.ID, s.Name, s.Created.Local().Format("2006.01.02 15:04:05"))
	}
	fmt.Fprintf(out, "%d snaps\n", len(snaps))
	return out.Flush()
}}

// cephClone is a clone or the head in the output of "rados listsnaps".
type cephClone struct {
	ID       any        `json:"id"` // id of the newest snapshot that uses the clone, or "head"
	Snaps    []cephSnap `json:"snapshots"`
	Size     uint64     `json:"size"`
	Overlaps []object   `json:"overlaps,omitzero"` // empty, because OSDs do not report shared blocks; nil for the head
}

type cephSnap struct {
	ID   uint32 `json:"id"`
	Name string `json:"name"`
}

var radosClones = reading(func(ctx context.Context, r *objectRead) error {
	clones, err := r.clones(ctx)
	if err != nil {
		return err
	}
	if r.format != "" {
		return json.NewEncoder(r.out).Encode(object{"name": r.name, "clones": clones})
	}
	r.line(r.name + ":")
	r.out.WriteString("cloneid\tsnaps\tsize\toverlap\n")
	for _, c := range clones {
		var ids []string
		for _, s := range c.Snaps {
			ids = append(ids, fmt.Sprint(s.ID))
		}
		if ids == nil {
			fmt.Fprintf(r.out, "head\t-\t%d\n", c.Size)
		} else {
			fmt.Fprintf(r.out, "%v\t%s\t%d\t[]\n", c.ID, strings.Join(ids, ","), c.Size)
		}
	}
	return nil
})

// clones returns the object's older versions in snapshots, followed by its head if that exists.
func (r *objectRead) clones(ctx context.Context) (clones []cephClone, err error) {
	snaps, err := r.pool.Snaps(ctx)
	if err != nil {
		return nil, err
	}
	head, headErr := r.pool.Stat(ctx, r.name)
	var last client.Version
	for _, s := range snaps {
		var info client.Info
		at, err := r.pool.At(ctx, s)
		if err == nil {
			info, err = at.Stat(ctx, r.name)
		}
		switch {
		case errors.Is(err, client.ErrNotFound), errors.Is(err, client.ErrNoSnap), err == nil && info.Version == head.Version:
			continue
		case err != nil:
			return nil, err
		case info.Version != last:
			clones, last = append(clones, cephClone{Size: info.Size, Overlaps: []object{}}), info.Version
		}
		c := &clones[len(clones)-1]
		c.ID, c.Snaps = s.ID, append(c.Snaps, cephSnap{uint32(s.ID), s.Name})
	}
	if errors.Is(headErr, client.ErrNotFound) && len(clones) > 0 {
		return clones, nil
	}
	return append(clones, cephClone{ID: "head", Snaps: []cephSnap{}, Size: head.Size}), headErr
}
