package objectcmd

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/cli/render"
	"zeph/pkg/client"
)

// objectInfo is the information about an object that commands print.
type objectInfo struct {
	Object   string  `json:"object"`
	Size     uint64  `json:"size"`
	Version  string  `json:"version"`
	Striped  bool    `json:"striped"`
	Sum      string  `json:"xxh64,omitempty"`
	Modified string  `json:"modified,omitempty"`
	PG       string  `json:"pg,omitempty"`
	Acting   []int32 `json:"acting,omitempty"`
	File     string  `json:"file,omitempty"`
	Seconds  float64 `json:"seconds,omitempty"`

	UncheckedChunks int `json:"unchecked_chunks,omitempty"` // chunks that stat could not check for corruption

	shown string // POOL/NAME, with the name quoted if necessary
}

func newObjectInfo(t target, i client.Info) objectInfo {
	return objectInfo{Object: t.String(), shown: t.shown(), Size: i.Size, Version: i.Version.String(), Striped: i.Striped, Sum: i.Sum, Modified: render.Stamp(i.Modified)}
}

func putCommand(a *app.App) *cobra.Command {
	var opt struct {
		ifAbsent, recursive bool
		xattrs              []string
		parallel            parallelFlag
		offset              string
	}
	cmd := objectCommand(a, "put POOL/NAME FILE|DIR|-", "Upload a file, a directory or stdin", cmdline.ExactArgs("POOL/NAME", "FILE"),
		func(cmd *cobra.Command, o *objects, args []string) error {
			put := client.PutOptions{IfAbsent: opt.ifAbsent}
			var err error
			if put.Xattrs, err = parsePairs(opt.xattrs); err != nil {
				return cmdline.Usagef(cmd, "--xattr: %w", err)
			}
			if opt.offset != "" {
				for _, other := range []string{"if-absent", "xattr", "recursive"} {
					if cmd.Flags().Changed(other) {
						return cmdline.Usagef(cmd, "--offset and --%s are mutually exclusive", other)
					}
				}
				t, err := objectTarget(cmd, args[0])
				if err != nil {
					return err
				}
				return o.putAt(cmd, t, args[1], opt.offset)
			}
			if args[1] != "-" {
				info, err := os.Stat(args[1])
				if err != nil {
					return localfile.Error(args[1], localfile.Cause(err))
				}
				if info.IsDir() {
					return o.putDir(cmd, parseTarget(args[0]), args[1], put, opt.parallel.limit())
				}
			}
			if opt.recursive {
				return cmdline.Usagef(cmd, "-r: %s is not a directory", args[1])
			}
			t := parseTarget(args[0])
			if t.wantsName() && hasNoName(args[1]) {
				return cmdline.WithAdvice(cmdline.Usagef(cmd, "%s has no name for the object", localfile.DisplayName(args[1])), "add a name: POOL/NAME, such as demo/notes.txt")
			}
			if t, err = t.namedAfter(escapeName(filepath.Base(args[1]))).named(cmd); err != nil {
				return err
			}
			return o.putFile(cmd, t, args[1], put)
		})
	cmd.Long = `Store a file or stdin (-) as an object, or each file under a directory as the object POOL/NAME/path.
An existing object of any size is replaced atomically once all data has arrived. If the target is
just a pool or ends in a slash, the object is named after the file. A file that changes while it is
being read is not stored. Bytes of a file name that are not UTF-8 become private-use characters, which
get and sync convert back.

If some users cannot read a file, because of its mode or of a directory in the uploaded tree, the
object records that in the attribute file.stat, and downloads of it are private too. Like a file, it
stays private when it is overwritten. To undo that: zeph xattr rm POOL/NAME file.stat

With --offset, the file's contents (at most 16 MiB) overwrite the object from that offset on, and
any gap before it is filled with zeros. The object must not be striped, which means that it was
stored with at most 4 MiB.`
	cmd.Example = "  zeph put demo/cat.jpg cat.jpg    store a file as the object cat.jpg in the pool demo\n" +
		"  zeph put demo/photos photos      store each file of a directory under photos/\n" +
		"  date | zeph put demo/now -       store the output of a command"
	cmd.Flags().BoolVar(&opt.ifAbsent, "if-absent", false, "store the object only if it does not exist")
	cmd.Flags().StringArrayVar(&opt.xattrs, "xattr", nil, "attribute to set, as `NAME=VALUE`; may be repeated")
	cmd.Flags().StringVar(&opt.offset, "offset", "", "write into the object at this `byte` offset, such as 100 or 4K, instead of replacing it")
	cmd.Flags().BoolVarP(&opt.recursive, "recursive", "r", false, "store a directory (implied when FILE is one)")
	opt.parallel.addTo(cmd, "files to upload", largeInFlight)
	return cmd
}

func parsePairs(words []string) (map[string][]byte, error) {
	pairs := map[string][]byte{}
	for _, w := range words {
		name, value, ok := strings.Cut(w, "=")
		if !ok || name == "" {
			return nil, fmt.Errorf("%q: expected NAME=VALUE", w)
		}
		pairs[name] = []byte(value)
	}
	return pairs, nil
}

func (o *objects) putFile(cmd *cobra.Command, t target, path string, opt client.PutOptions) error {
	in, err := openInput(cmd.Context(), o.a, path)
	if err != nil {
		return err
	}
	defer in.Close()
	return o.change(cmd, t.pool, named(t.name), func(ctx context.Context, p client.Pool) error {
		bar := startTransfer(o.a, t.name, in.size, in.typed)
		defer bar.End()
		opt.Progress = bar.Add
		if in.was != nil {
			opt.SumXattrs = attrIfPrivate(statOfFile(recordOf(in.was)))
		}
		info, err := p.Put(ctx, t.name, in, opt)
		bar.End()
		if err != nil {
			return err
		}
		warnOfDiscarded(o.a, p, info)
		return printTransfer(o.a, t, "", info, bar)
	})
}

// warnOfDiscarded reports what a put could not keep of the corrupt object that it has replaced.
func warnOfDiscarded(a *app.App, p client.Pool, info client.Info) {
	if info.Discarded != 0 {
		a.Warn("%s: %v", target{p.Name(), info.Name}.shown(), info.Discarded)
	}
}

// printTransfer reports that an object was uploaded, or downloaded if file is not empty.
func printTransfer(a *app.App, t target, file string, info client.Info, bar *app.Progress) error {
	took := time.Since(bar.Begun)
	i := newObjectInfo(t, info)
	i.File, i.Seconds = file, took.Seconds()
	what := t.shown()
	if file != "" {
		what += " → " + file
	}
	text := fmt.Sprintf("%s  %s in %s, %s   version %v", render.OneLine(what), render.Size(info.Size), render.Took(took), render.Rate(info.Size, took), info.Version)
	if info.Sum != "" { // there is a checksum only if the object was last written by put
		text += "   xxh64 " + info.Sum
	}
	return a.PrintSummary(app.Summary{JSON: i, Line: text})
}
