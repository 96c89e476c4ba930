package learn

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"zeph/internal/core"
	"zeph/internal/lab"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

const (
	clusterDir  = "cluster" // the cluster's directory, inside the answer's directory
	clusterLink = "zeph.yaml"
	photos      = 30
	// photosBefore is the number of test objects ("photos") stored before the first OSD is killed. The rest are stored
	// while that OSD is down.
	photosBefore = 20
	patience     = 10 * time.Second // timeout for replies from a cluster that may be broken
)

// photo returns the name and contents of test object i. Both are deterministic, so they are the same on every machine.
func photo(i int) (name string, content []byte) {
	r := core.RandFor(uint64(i), "learn/photo")
	content = make([]byte, 10_000+r.IntN(90_000))
	for k := range content {
		content[k] = byte(r.Uint64())
	}
	return fmt.Sprintf("photo-%02d.jpg", i+1), content
}

// startOnCall starts a cluster in an answer's directory, fills it with data, and injects two faults.
func startOnCall(ctx context.Context, dir string, o lab.Options) (err error) {
	if dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	o.Dir = filepath.Join(dir, clusterDir)
	// Otherwise the monitors would mark the dead OSDs out, and the photos would load before the student has read the task.
	// Unlike the flag noout, this raises no health warning, so it is not a third thing to repair.
	o.Config = append(o.Config, lab.Setting{Who: "mon", Name: "mon_osd_down_out_interval", Value: "0s"})
	l, err := lab.Up(ctx, o)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil { // clean up, because a retry needs an empty directory
			_ = l.Down(context.WithoutCancel(ctx))
			_ = l.Remove()
		}
	}()
	c, err := l.Connect(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	pool, err := c.Pool(ctx, "demo")
	if err != nil {
		return err
	}
	put := func(from, to int) error {
		for i := from; i < to; i++ {
			name, content := photo(i)
			if _, err := pool.Put(ctx, name, bytes.NewReader(content), client.PutOptions{}); err != nil {
				return fmt.Errorf("store %s: %w", name, err)
			}
		}
		return nil
	}
	if err := put(0, photosBefore); err != nil {
		return err
	}
	if _, err := c.MonCommand(ctx, "flag set", client.Args{"flag": "norecover"}); err != nil {
		return err
	}
	if err := l.Kill(ctx, "osd.2"); err != nil {
		return err
	}
	if err := put(photosBefore, photos); err != nil {
		return err
	}
	if err := l.Kill(ctx, "osd.4"); err != nil {
		return err
	}
	lines, err := logLines(ctx, c)
	if err != nil {
		return err
	}
	e := evidence{BeganMS: time.Now().UnixMilli()}
	if n := len(lines); n > 0 {
		e.FromSeq = lines[n-1].Seq
	}
	if err := e.save(dir); err != nil {
		return err
	}
	// Symlink the cluster file into the answer's directory, so that zeph commands run there connect to this cluster.
	return os.Symlink(filepath.Join(clusterDir, filepath.Base(l.ClusterFile())), filepath.Join(dir, clusterLink))
}

func (e *evidence) save(dir string) error {
	text, err := json.MarshalIndent(e, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, EvidenceFile), append(text, '\n'), 0o666)
}

// logLines returns the newest lines of the cluster's log.
func logLines(ctx context.Context, c *client.Client) ([]status.LogLine, error) {
	var all status.LogLines
	err := ask(ctx, c, "log", client.Args{"last": "2000"}, &all)
	return all.Lines, err
}

// ask sends a command to the monitors, and decodes the reply.
func ask(ctx context.Context, c *client.Client, name string, args client.Args, into any) error {
	answer, err := c.MonCommand(ctx, name, args)
	if err != nil {
		return err
	}
	return json.Unmarshal(answer.JSON, into)
}

// gather returns the evidence needed to grade lab 6. If the answer's cluster exists, gather inspects it and saves the
// findings. A submitted archive has no cluster, so for an archive gather returns the findings that were last saved
// before the answer was packed.
func (a *Answer) gather(ctx context.Context) (*evidence, error) {
	e, err := a.readEvidence()
	if err != nil || a.submitted {
		return e, err
	}
	l, err := lab.Open(filepath.Join(a.Path, clusterDir))
	if info, statErr := os.Stat(a.Path); errors.Is(err, lab.ErrNoLab) || (statErr == nil && !info.IsDir()) {
		return e, nil
	}
	if err != nil {
		return nil, err
	}
	limited, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	c, err := l.Connect(limited)
	if err != nil {
		return nil, a.problemf(clusterDir, 0, "the cluster is not responding: %v. To restart stopped daemons: zeph lab up --dir %s", err, shell.Quote(a.at(clusterDir)))
	}
	defer c.Close()
	e.Health = new(status.Health)
	if err := ask(limited, c, "health", nil, e.Health); err != nil {
		return nil, a.problemf(clusterDir, 0, "the monitors are not responding: %v", err)
	}
	lines, err := logLines(limited, c)
	if err != nil {
		return nil, err
	}
	e.Audit = nil
	for _, line := range lines {
		if line.Seq > e.FromSeq && line.Channel == "audit" {
			e.Audit = append(e.Audit, line)
		}
	}
	e.Photos, e.Broken = photos, nil
	for _, problem := range loadPhotos(limited, c) {
		if problem != "" {
			e.Broken = append(e.Broken, problem)
		}
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return e, e.save(a.Path)
}

// loadPhotos reads all photos from the cluster. It reads them concurrently, so that a read stuck on an inactive PG does
// not block the rest. For each photo, it returns a description of the problem, or "" if there is none.
func loadPhotos(ctx context.Context, c *client.Client) []string {
	problems := make([]string, photos)
	pool, err := c.Pool(ctx, "demo")
	if err != nil {
		return slices.Repeat([]string{fmt.Sprintf("cannot load any photos: %v", err)}, photos)
	}
	var wg sync.WaitGroup
	for i := range photos {
		wg.Go(func() {
			name, want := photo(i)
			switch got, _, err := pool.Get(ctx, name); {
			case err != nil:
				problems[i] = fmt.Sprintf("%s failed to load: %v", name, err)
			case !bytes.Equal(got, want):
				problems[i] = name + " differs from the original"
			}
		})
	}
	wg.Wait()
	return problems
}
