package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"zeph/internal/core/restoremark"
	"zeph/internal/disk/diskspace"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
)

// Omission is a pool that a generation does not have, or has only in part; see Manifest.HasPartOf.
type Omission struct {
	Pool     string `json:"pool"`
	Reason   string `json:"reason"`
	Excluded bool   `json:"excluded,omitempty"` // the operator asked for it, so the generation counts as complete
}

// omission returns the record of a pool that was left out, or nil.
func (m *Manifest) omission(pool string) *Omission {
	if i := slices.IndexFunc(m.Omitted, func(o Omission) bool { return o.Pool == pool }); i >= 0 {
		return &m.Omitted[i]
	}
	return nil
}

// CheckComplete returns an error if a pool or an object was left out although it was not excluded.
func (m *Manifest) CheckComplete() error {
	var missing []string
	for _, o := range m.Omitted {
		if m.HasPartOf(o.Pool) {
			missing = append(missing, fmt.Sprintf("in pool %s, %s", o.Pool, o.Reason))
		} else if !o.Excluded {
			missing = append(missing, fmt.Sprintf("pool %s is left out: %s", o.Pool, o.Reason))
		}
	}
	if missing == nil {
		return nil
	}
	return errors.New(strings.Join(missing, "; "))
}

// selectPools moves the pools that are excluded or being restored to the manifest's omissions.
func (d *Directory) selectPools(m *Manifest, exclude []string) {
	for _, name := range exclude {
		if m.poolNamed(name) == nil { // not an error, or removing the pool would end the nightly backups
			d.Report.Note("--exclude %s has no effect, because there is no such pool", name)
		}
	}
	for _, p := range m.Pools {
		if slices.Contains(exclude, p.Name) {
			m.Omitted = append(m.Omitted, Omission{p.Name, "it was excluded", true})
		} else if mark, ok := restoremark.Parse(p.Application); ok && !mark.Failed {
			reason := "a restore into it has not finished; finish it, or: zeph backup abandon " + shell.Quote(p.Name)
			m.Omitted = append(m.Omitted, Omission{Pool: p.Name, Reason: reason})
		}
	}
	m.Pools = slices.DeleteFunc(m.Pools, func(p *Pool) bool { return m.omission(p.Name) != nil })
}

// poolStep is one step in the backup of a pool.
type poolStep func(context.Context, *Generation, *source) error

// eachPool runs a step for each pool that is still in the generation, and leaves out the ones for which it fails. It
// returns an error if the failure is not the pool's own.
func (d *Directory) eachPool(ctx context.Context, g *Generation, all []*source, step poolStep) error {
	for _, s := range all {
		if g.pool(s.ID) == nil {
			continue
		}
		err := step(ctx, g, s)
		if err == nil {
			continue
		}
		isLocal := errors.As(err, new(*fs.PathError)) || diskspace.IsFull(err)
		isClusterWide := errors.Is(err, errNoSnapshots) || errors.Is(err, client.ErrNewCluster)
		if ctx.Err() != nil || isLocal || isClusterWide {
			return fmt.Errorf("pool %s: %w", s.Name, err)
		}
		d.Report.Note("continuing without pool %s", s.Name)
		if err := g.omit(s.Pool, err); err != nil {
			return err
		}
	}
	return nil
}

// omit removes a pool and its files from a partial generation.
func (g *Generation) omit(p *Pool, why error) error {
	files := p.files()
	if err := g.removeNamed(files); err != nil {
		return err
	}
	g.Files = slices.DeleteFunc(g.Files, func(f File) bool { return slices.Contains(files, f.Name) })
	g.Pools = slices.DeleteFunc(g.Pools, func(q *Pool) bool { return q == p })
	g.Omitted = slices.DeleteFunc(g.Omitted, func(o Omission) bool { return o.Pool == p.Name })
	g.Omitted = append(g.Omitted, Omission{Pool: p.Name, Reason: strings.ToValidUTF8(why.Error(), "?")})
	return nil
}

// checkDataPools returns an error if a pool's buckets have data that the generation does not have.
func checkDataPools(_ context.Context, g *Generation, s *source) error {
	if s.S3 == nil {
		return nil
	}
	for _, label := range slices.Sorted(maps.Keys(s.S3.DataPools)) {
		if g.pool(s.S3.DataPools[label]) == nil {
			return fmt.Errorf("its buckets need the data pool %s, which is new, excluded or left out", label)
		}
	}
	return nil
}
