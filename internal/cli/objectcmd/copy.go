package objectcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/backup/s3pools"
	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/pkg/client"
	"zeph/pkg/wire"
)

const flagToNamespace = "to-namespace"

func cpCommand(a *app.App) *cobra.Command {
	var recursive recursion
	var parallel parallelFlag
	var toNamespace string
	cmd := objectCommand(a, "cp POOL/NAME POOL/NAME", "Copy an object, a directory or a whole pool",
		cmdline.ExactArgs("POOL/NAME", "POOL/NAME"), func(cmd *cobra.Command, o *objects, args []string) error {
			dest := *o
			dest.snap = ""
			if cmd.Flags().Changed(flagToNamespace) {
				dest.namespace = toNamespace
			}
			if recursive.isOn {
				return o.copyAll(cmd, &dest, recursive.of(args[0]), parseTarget(args[1]), parallel.limit())
			}
			return o.copyOne(cmd, &dest, parseTarget(args[0]), parseTarget(args[1]))
		})
	cmd.Long = `Copy an object with its data, attributes and omap. An existing object is replaced, but keeps any
attributes that the source does not have. The data passes through this command.

` + recursionHelp + `

In the names of the copies, the destination's NAME takes the place of the source's.
A whole pool is copied with all of its namespaces unless a flag selects one. Each object is copied
from a single version, but only --snap makes the copy as a whole consistent. After a failure or
Ctrl-C, finished copies are kept and unfinished ones are removed.`
	cmd.Example = "  zeph cp demo/cat.jpg backup               to backup/cat.jpg\n" +
		"  zeph cp -r demo backup                    the whole pool\n" +
		"  zeph cp -r demo/photos/ backup/2024/      photos/cat.jpg becomes 2024/cat.jpg"
	recursive.addTo(cmd, "copy")
	parallel.addTo(cmd, "objects to transfer", largeInFlight)
	cmd.Flags().StringVar(&toNamespace, flagToNamespace, "", "copy into the namespace `NAME` (default the source's)")
	return cmd
}

// withPools connects to the cluster and calls work with the source and destination pools. The source namespace comes
// from o, and the destination namespace from dest. scope is what work may change in the destination.
func (o *objects) withPools(cmd *cobra.Command, dest *objects, from, to target, scope s3pools.Scope, work func(ctx context.Context, src, dst client.Pool) error) error {
	return withClient(o.a, cmd, func(ctx context.Context, c *client.Client) error {
		src, err := o.pool(ctx, c, from.pool)
		if err != nil {
			return err
		}
		dst, err := dest.poolToChange(ctx, cmd, c, to.pool, scope)
		if err != nil {
			return err
		}
		return work(ctx, src, dst)
	})
}

func (o *objects) copyOne(cmd *cobra.Command, dest *objects, from, to target) error {
	if _, err := from.named(cmd); err != nil {
		return cmdline.WithAdvice(err, "expected POOL/NAME, such as demo/cat.jpg; to copy a whole pool, add -r")
	}
	to, err := to.namedAfter(from.name).named(cmd)
	if err != nil {
		return err
	}
	return o.withPools(cmd, dest, from, to, named(to.name), func(ctx context.Context, src, dst client.Pool) error {
		stat, err := src.Stat(ctx, from.name)
		if err != nil {
			return err
		}
		bar := o.a.StartProgress(from.name, "", int64(stat.Size))
		defer bar.End()
		info, err := o.copyObject(ctx, src, from.name, dst, to.name, bar)
		if err != nil {
			return err
		}
		bar.End()
		return printTransfer(o.a, to, "", info, bar)
	})
}

// undoTimeout limits the time spent removing an unfinished copy.
const undoTimeout = 10 * time.Second

// copyObject copies one object. If the copy fails partway through a large omap, it removes the destination object,
// which would otherwise look complete, unless another client has written to it.
func (o *objects) copyObject(ctx context.Context, src client.Pool, name string, dst client.Pool, toName string, bar *app.Progress) (client.Info, error) {
	info, err := src.Copy(ctx, name, dst, toName, client.PutOptions{Progress: bar.Add})
	warnOfDiscarded(o.a, dst, info)
	wroteNothing := info.Version == client.Version{}
	ontoItself := src == dst && name == toName
	if err == nil || wroteNothing || ontoItself {
		return info, err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), undoTimeout)
	defer cancel()
	if left := dst.RemoveVersion(ctx, toName, info.Version); left != nil && !errors.Is(left, client.ErrNotFound) {
		bar.Clear()
		o.a.Warn("%s may have only part of its omap or attributes, and was not removed: %v", target{dst.Name(), toName}.shown(), left)
	}
	return client.Info{}, err
}

// prefixAt returns the destination prefix that replaces the source prefix. It follows cp's rules for directories:
// copying a/b to c/ gives c/b, and copying a/b/ to c gives c/.
func prefixAt(from, to target) string {
	switch {
	case !from.wantsName():
		return to.namedAfter(from.name).name
	case !to.wantsName():
		return to.name + "/"
	}
	return to.name
}

// treeCopy is the state of one cp -r.
type treeCopy struct {
	o             *objects
	from          *selection
	to            target // its name replaces the selection's at the start of each copy's name
	src, dst      client.Pool
	allNamespaces bool
	fails         *failures

	mu     sync.Mutex
	result copyResult
}

// copyResult is the result of cp -r.
type copyResult struct {
	Source  string `json:"source"`
	Target  string `json:"target"`
	Objects int    `json:"objects"` // number of objects copied
	Bytes   uint64 `json:"bytes"`
	Failed  int    `json:"failed"`
	// The first maxFailures failures. Every failure is also printed to stderr, regardless of this limit.
	Failures []copyFailure `json:"failures,omitempty"`
	Complete bool          `json:"complete"` // whether every object was copied
	Seconds  float64       `json:"seconds"`
}

type copyFailure struct {
	Object    string `json:"object"`
	Namespace string `json:"namespace,omitempty"`
	Error     string `json:"error"`
}

const maxFailures = 100

func (o *objects) copyAll(cmd *cobra.Command, dest *objects, from *selection, to target, limit workLimit) error {
	if from.pool == "" || to.pool == "" {
		return cmdline.Usagef(cmd, "a pool is missing")
	}
	to.name = prefixAt(from.target, to)
	allNamespaces := from.name == "" && !cmd.Flags().Changed("namespace") && !cmd.Flags().Changed(flagToNamespace)
	copies := &selection{target: to, isPrefix: from.isPrefix}
	// Under a directory, a copy cannot have the name of a gateway's object.
	scope := copies.scope(allNamespaces && to.name == "")
	return o.withPools(cmd, dest, from.target, to, scope, func(ctx context.Context, src, dst client.Pool) error {
		if src == dst && from.has(to.name) {
			err := fmt.Errorf("cp: cannot copy %s into itself: the copies would be among the objects that are being copied", from.shown())
			return cmdline.WithAdvice(err, "choose another pool, name or --%s", flagToNamespace)
		}
		t := &treeCopy{o: o, from: from, to: to, src: src, dst: dst, fails: &failures{a: o.a, bar: o.a.StartProgress(from.shown(), "", -1)}}
		t.allNamespaces = allNamespaces
		defer t.fails.bar.End()
		return t.run(ctx, limit)
	})
}

// run copies objects while the listing is still in progress, so that memory use does not grow with the number of
// objects.
func (t *treeCopy) run(ctx context.Context, limit workLimit) error {
	var listErr error
	listed := 0
	objects := func(yield func(client.Info) bool) {
		for info, err := range t.from.list(ctx, t.src, t.allNamespaces) {
			// An error with Name set means that only this object is corrupt, so the listing continues and only this
			// object's copy fails.
			if err != nil && info.Name == "" {
				listErr = err
				continue
			}
			listed++
			if !yield(info) {
				return
			}
		}
	}
	t.from.measuresOmaps = true // a copy holds a page of its omap in memory, even if it has no data
	stopped := forAllWithin(ctx, limit, objects, func(i client.Info) uint64 { return i.Size + i.OmapBytes }, t.copy)
	t.fails.bar.End()
	if stopped == nil {
		stopped = listErr
	}
	switch {
	case listed == 0 && t.allNamespaces && errors.Is(stopped, wire.NoAccess):
		return cmdline.WithAdvice(stopped, "a whole pool is copied with all namespaces; to copy only the default one, add --namespace ''")
	case listed == 0 && stopped != nil:
		return stopped
	case listed == 0 && t.from.name != "":
		return t.from.noSourceError("cp")
	}
	if err := t.printResult(stopped == nil); err != nil {
		return err
	}
	failed := t.fails.end()
	if stopped == nil {
		return failed
	}
	return stopped
}

// copy copies one listed object, and counts the outcome. It returns an error if the command must stop.
func (t *treeCopy) copy(ctx context.Context, object client.Info) error {
	info, err := t.copyListed(ctx, object)
	if errors.Is(err, client.ErrNotFound) {
		return nil // the source object was removed after it was listed
	}
	t.mu.Lock()
	r := &t.result
	switch {
	case err == nil:
		r.Objects++
		r.Bytes += info.Size
		t.fails.bar.Label(fmt.Sprintf("%s: %s,", t.from.shown(), objectsText(r.Objects)))
	case !errors.Is(err, context.Canceled):
		if r.Failed++; r.Failed <= maxFailures {
			r.Failures = append(r.Failures, copyFailure{object.Name, object.Namespace, err.Error()})
		}
	}
	t.mu.Unlock()
	return t.fails.add(err)
}

func (t *treeCopy) copyListed(ctx context.Context, object client.Info) (_ client.Info, err error) {
	src, dst, toName := t.src, t.dst, t.to.name+strings.TrimPrefix(object.Name, t.from.name)
	if t.allNamespaces {
		if src, err = src.Namespace(object.Namespace); err != nil {
			return client.Info{}, err
		}
		if dst, err = dst.Namespace(object.Namespace); err != nil {
			return client.Info{}, err
		}
	}
	// Reject a destination name that is itself selected, because the copy could overwrite another source
	// object. For example, when copying the prefix a/ to the root of the same pool, a/a/x would be copied to a/x.
	if src == dst && t.from.has(toName) {
		return client.Info{}, fmt.Errorf("copy %s: its copy %s would be among the objects that are being copied",
			target{t.from.pool, object.Name}.shown(), client.QuoteName(toName))
	}
	return t.o.copyObject(ctx, src, object.Name, dst, toName, t.fails.bar)
}

// printResult prints what was copied. finished is false if some objects were never attempted.
func (t *treeCopy) printResult(finished bool) error {
	r, took := &t.result, time.Since(t.fails.bar.Begun)
	r.Source, r.Target, r.Seconds, r.Complete = t.from.String(), t.to.String(), took.Seconds(), finished && r.Failed == 0
	line := fmt.Sprintf("copied %s, %s in %s, %s", objectsText(r.Objects), render.Size(r.Bytes), render.Took(took), render.Rate(r.Bytes, took))
	if r.Failed > 0 {
		line += fmt.Sprintf("   failed: %s", render.Count(uint64(r.Failed)))
	}
	if !r.Complete {
		line += "\nthe copy is incomplete; repeating the command is safe"
	}
	return t.o.a.PrintSummary(app.Summary{JSON: r, Line: line})
}
