package osddaemon

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"zeph/internal/disk/durable"
	"zeph/internal/run/daemon"
	"zeph/internal/run/terminal"
	"zeph/internal/text/units"
	"zeph/pkg/store"
	"zeph/pkg/store/disk"
)

const (
	orphanIndexName = "index.jsonl"
	exportReadBytes = 1 << 20
)

func exportOrphansCommand() *cobra.Command {
	f := new(dataDir)
	cmd := &cobra.Command{
		Use:   "export DESTINATION",
		Short: "Copy the objects that belong to no PG into a new directory",
		Long: `Copy the objects that belong to no PG into a new directory. The store is not changed.

Ordinary objects become the files POOL-ID/NAME, which zeph put can upload again. Everything else goes to raw/:
omaps, clones, erasure-coded shards, parts of striped objects, objects in namespaces, and objects whose names cannot be
paths. index.jsonl has each object's name, version, attributes and files.

The exit code is 1 if an object is corrupt. All other objects are still exported.`,
		Example: "  zeph-osd store orphans export --data /var/lib/zeph/osd.3 osd.3-orphans",
		Args:    func(cmd *cobra.Command, args []string) error { return daemon.Usage(cobra.ExactArgs(1)(cmd, args)) },
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.read(cmd, func(dir *disk.Folder) error {
				e := &orphanExport{Directory: filepath.Clean(args[0])}
				line := terminal.NewLine(cmd.ErrOrStderr())
				err := e.run(cmd.Context(), dir, line)
				line.Erase()
				if err != nil {
					return fmt.Errorf("export to %s: %w", e.Directory, interrupted(err))
				}
				if err := print(cmd.OutOrStdout(), f.output, e, e.show); err != nil || e.Corrupt == 0 {
					return err
				}
				return fmt.Errorf("%s could not be read completely; see \"error\" in %s, and export from another OSD",
					units.CountText(e.Corrupt, "object"), orphanIndexName)
			})
		},
	}
	f.flags(cmd.Flags())
	return cmd
}

// orphanExport is the state and the result of an export.
type orphanExport struct {
	Directory string `json:"directory"`
	Objects   int    `json:"objects"`
	Raw       int    `json:"raw"` // objects whose data is in raw/
	Corrupt   int    `json:"corrupt"`
}

// exportedOrphan is a line of the export's index. Paths are relative to the export.
type exportedOrphan struct {
	orphanRecord
	Attrs []disk.AttrValue `json:"attributes,omitempty"`
	File  string           `json:"file"`
	Omap  string           `json:"omap,omitempty"`
	Error string           `json:"error,omitempty"`
}

func (e *orphanExport) show(w io.Writer) {
	fmt.Fprintf(w, "exported %s to %s\n", units.CountText(e.Objects, "object"), e.Directory)
	if e.Raw > 0 {
		fmt.Fprintf(w, "raw/ has %d of them, which zeph put cannot restore by name: see %s\n", e.Raw, orphanIndexName)
	}
}

// run exports all orphans durably, because the operator may discard them next. After an error it leaves nothing behind.
func (e *orphanExport) run(ctx context.Context, dir *disk.Folder, line *terminal.Line) error {
	if _, err := os.Lstat(e.Directory); err == nil {
		return errors.New("it already exists: name a new directory")
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	err := e.write(orphanIndexName, func(w io.Writer) error {
		return dir.Orphans(func(o disk.Orphan) error {
			entry, err := e.add(o)
			if err != nil {
				return err
			}
			line.Update("objects exported: %d", e.Objects)
			return errors.Join(json.NewEncoder(w).Encode(entry), ctx.Err())
		})
	})
	if err == nil || errors.Is(err, fs.ErrExist) { // in that case another export has just taken the directory
		return err
	}
	return errors.Join(err, os.RemoveAll(e.Directory))
}

// add exports one object. Corruption is recorded in the entry instead of being returned.
func (e *orphanExport) add(o disk.Orphan) (*exportedOrphan, error) {
	e.Objects++
	entry := &exportedOrphan{orphanRecord: newOrphanRecord(o), File: fmt.Sprintf("raw/%d", e.Objects)}
	attrs, _, err := o.Reader.Attrs(o.Stored)
	if err != nil {
		return nil, err
	}
	for _, a := range attrs {
		entry.Attrs = append(entry.Attrs, disk.AttrValue(a))
	}
	save := func(name string, content func(io.Writer, disk.Orphan) error) error {
		return e.write(name, func(w io.Writer) error {
			err := content(w, o)
			if corrupt := (*store.CorruptError)(nil); errors.As(err, &corrupt) {
				corrupt.Key = o.Key
				entry.Error, err = corrupt.Error(), nil
			}
			return err
		})
	}
	err = save(entry.File, copyData)
	if err == nil && o.Info.OmapRows > 0 {
		entry.Omap = entry.File + ".omap"
		err = save(entry.Omap, copyOmap)
	}
	if err != nil {
		return nil, err
	}
	if entry.Error != "" {
		e.Corrupt++
	}
	named := fmt.Sprintf("%d/%s", o.Key.Pool, o.Key.Name)
	if entry.Error == "" && isOrdinary(o, attrs) && fs.ValidPath(named) {
		if renamed, err := e.tryRename(entry.File, named); renamed {
			entry.File = named
			return entry, err
		}
	}
	e.Raw++
	return entry, nil
}

// isOrdinary reports whether an object's data is what a client would get under its name.
func isOrdinary(o disk.Orphan, attrs []store.Attr) bool {
	isIndirect := func(a store.Attr) bool { return a.Name == "zeph.kind" && string(a.Value) != "plain" }
	return o.Key.Namespace == "" && !o.Key.IsClone() && o.Info.Shard == 0 && !slices.ContainsFunc(attrs, isIndirect)
}

// tryRename renames a file, unless the new name is taken or the file system does not accept it.
func (e *orphanExport) tryRename(from, to string) (renamed bool, err error) {
	from, to = filepath.Join(e.Directory, from), filepath.Join(e.Directory, to)
	if _, err := os.Lstat(to); !errors.Is(err, fs.ErrNotExist) || durable.MkdirAll(filepath.Dir(to), 0o700) != nil {
		return false, nil
	}
	err = durable.Rename(from, to)
	if rejected := (*os.LinkError)(nil); errors.As(err, &rejected) {
		return false, nil
	}
	return true, err
}

// write creates and syncs a file.
func (e *orphanExport) write(name string, content func(io.Writer) error) error {
	name = filepath.Join(e.Directory, name)
	if err := durable.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	w := bufio.NewWriter(file)
	if err = content(w); err == nil {
		err = errors.Join(w.Flush(), file.Sync(), durable.SyncDir(filepath.Dir(name)))
	}
	return errors.Join(err, file.Close())
}

func copyData(w io.Writer, o disk.Orphan) (err error) {
	var data []byte
	for off := uint64(0); off < o.Info.Size && err == nil; off += exportReadBytes {
		if data, _, err = o.Reader.Read(data[:0], o.Stored, off, exportReadBytes); err == nil {
			_, err = w.Write(data)
		}
	}
	return err
}

// copyOmap writes a line of JSON for each entry, with the key and the value in base64.
func copyOmap(w io.Writer, o disk.Orphan) error {
	for from := ""; ; {
		rows, more, err := o.Reader.Omap(o.Stored, from, "", 0)
		for _, r := range rows {
			if err := json.NewEncoder(w).Encode(map[string][]byte{"key": []byte(r.Key), "value": r.Value}); err != nil {
				return err
			}
			from = store.AfterRow(r.Key)
		}
		if err != nil || !more {
			return err
		}
	}
}
