package archive

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cespare/xxhash/v2"

	"zeph/internal/test/testenv"
)

// sample is an object with its data and omap.
type sample struct {
	Object
	data []byte
	omap map[string]string
}

func (s sample) String() string {
	s.Omap = nil
	return fmt.Sprintf("%+v %x %q", s.Object, xxhash.Sum64(s.data), s.omap)
}

func newSample(namespace, name string, layout Layout, data []byte, omap map[string]string) sample {
	return sample{Object{Namespace: namespace, Name: name, Layout: layout, Size: uint64(len(data)), Sum: Sum(xxhash.Sum64(data)),
		Modified: 1_700_000_000_012, Xattrs: map[string][]byte{"a=\n\x00": {0xff}, "empty": {}}}, data, omap}
}

func holes(size int, at ...int) []byte {
	data := make([]byte, size)
	for _, i := range at {
		data[i] = 'x'
	}
	return data
}

// small has one of each kind of object, in few bytes.
var small = []sample{
	newSample("", "a", Plain, []byte("first"), map[string]string{"k %\n": "\x00\xff", "ü": ""}),
	newSample("ns", "é", Patched, holes(9000, 8999), nil),
	newSample("", "a/b", Striped, nil, nil),
}

func write(t testing.TB, samples []sample) []byte { return writePool(t, "demo", samples) }

func writePool(t testing.TB, pool string, samples []sample) []byte {
	var b bytes.Buffer
	w := NewWriter(&b, Info{Pool: pool, Created: time.Unix(1_700_000_000, 0).UTC()})
	for _, s := range samples {
		s.Omap = NewOmap(true)
		for _, key := range slices.Sorted(maps.Keys(s.omap)) {
			if err := s.Omap.Add(key, []byte(s.omap[key])); err != nil {
				t.Fatal(err)
			}
		}
		w.Add(&s.Object, s.data)
		s.Omap.Close()
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// read returns the objects that an import would restore, and all errors.
func read(archive []byte) (found []string, errs error) {
	return readFrom(bytes.NewReader(archive))
}

func readFrom(in io.Reader) (found []string, errs error) { return readWith(in, Options{}) }

func readWith(in io.Reader, opt Options) (found []string, errs error) {
	r, err := NewReader(in, opt)
	if err == nil {
		defer r.Close()
	}
	for err == nil {
		var o *Object
		if o, err = r.Next(); err == nil {
			s := sample{Object: *o, omap: map[string]string{}}
			errs = errors.Join(errs, o.Omap.Each(func(key string, value []byte) error { s.omap[key] = string(value); return nil }))
			o.Omap.Close()
			if s.data, err = io.ReadAll(r); err == nil {
				found = append(found, s.String())
			}
		}
		if lost, ok := errors.AsType[*Lost](err); ok {
			if lost.Name != "" && errors.Is(err, ErrCorrupt) {
				err = fmt.Errorf("<%s> %w", lost.Name, err)
			}
			errs, err = errors.Join(errs, err), nil
		} else if err == ErrRetracted {
			err = nil
		}
	}
	if err != io.EOF {
		errs = errors.Join(errs, err)
	}
	return found, errs
}

func texts(samples []sample) (all []string) {
	for _, s := range samples {
		all = append(all, s.String())
	}
	return all
}

// TestVersion1 pins the format: testdata/v1.tar must stay readable, and is never regenerated.
func TestVersion1(t *testing.T) {
	archive, err := os.ReadFile("testdata/v1.tar")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := read(archive); err != nil || !slices.Equal(got, texts(small)) {
		t.Errorf("got %q, %v", got, err)
	}
}

// TestOtherReaders extracts awkward names and sparse objects with tar readers that we did not write.
func TestOtherReaders(t *testing.T) {
	t.Parallel()
	large := map[string]string{}
	for i := range 40 {
		large[fmt.Sprint(i)] = strings.Repeat("v", 60_000)
	}
	long := strings.Repeat("directory/", 90) + "ü"
	samples := []sample{
		newSample("", "photos/100% cat.jpg", Plain, []byte("cat"), large), newSample("tenant", "a", Striped, []byte("tenant"), nil),
		newSample("", long, Patched, holes(1<<20, 5, 70_000), nil), newSample("", "hole", Patched, holes(5000), nil),
		newSample("", "tail", Patched, holes(1<<20+3, 1<<20+2), nil), newSample("", "dense", Patched, []byte("dense"), nil),
	}
	paths := []string{"objects/photos/100% cat.jpg", "namespaces/tenant/a", "objects/" + long, "objects/hole", "objects/tail", "objects/dense"}
	for _, name := range []string{"a", "a/b", "a/b/c", "c/d/e", "c/d", "c", "/etc/passwd", "../../x", "a/../b", ".", "..", "d/", "d//e", "./f",
		"nul\x00", "line\nbreak", `..\x`, "-rf", strings.Repeat("é", 200), strings.Repeat("é", 201)} {
		for _, namespace := range []string{"", "..", "x", "x/a"} {
			samples = append(samples, newSample(namespace, name, Plain, []byte(namespace+" "+name), map[string]string{"k": "v"}))
		}
	}
	archive := write(t, samples)
	if got, err := read(archive); err != nil || !slices.Equal(got, texts(samples)) {
		t.Fatalf("read %d of %d objects, or different ones: %v", len(got), len(samples), err)
	}
	for program, args := range map[string][]string{
		"tar":     {"-xf", "-"},
		"python3": {"-W", "ignore", "-c", "import sys, tarfile; tarfile.open(fileobj=sys.stdin.buffer, mode='r|').extractall()"},
	} {
		t.Run(program, func(t *testing.T) {
			testenv.Program(t, program, program)
			cmd := exec.Command(program, args...)
			cmd.Dir, cmd.Stdin, cmd.Env = t.TempDir(), bytes.NewReader(archive), append(os.Environ(), "LC_ALL=C.UTF-8")
			if out, err := cmd.CombinedOutput(); err != nil || len(out) > 0 {
				t.Fatalf("%v: %s", err, out)
			}
			extracted := map[string]string{} // the path of each content
			filepath.Walk(cmd.Dir, func(path string, info os.FileInfo, _ error) error {
				if data, err := os.ReadFile(path); err == nil && info.ModTime().Round(time.Millisecond).UnixMilli() == int64(samples[0].Modified) {
					extracted[string(data)] = filepath.ToSlash(path[len(cmd.Dir)+1:])
				}
				return nil
			})
			for i, s := range samples {
				if path := extracted[string(s.data)]; path == "" || i < len(paths) && path != paths[i] {
					t.Errorf("%q in %q was extracted as %q", s.Name, s.Namespace, path)
				}
			}
		})
	}
}

func TestHolesTakeNoSpace(t *testing.T) {
	if n := len(write(t, []sample{newSample("", "x", Patched, holes(8<<20, 4<<20), nil)})); n > 16<<10 {
		t.Errorf("the archive has %d bytes", n)
	}
}

// TestHugeMember checks a size that does not fit into a ustar header.
func TestHugeMember(t *testing.T) {
	var b bytes.Buffer
	w := NewWriter(&b, Info{})
	w.Begin(&Object{Name: "huge", Layout: Striped, Size: 10 << 30})
	w.out.Flush()
	r, err := NewReader(&b, Options{})
	if err != nil {
		t.Fatal(err)
	}
	if o, err := r.Next(); err != nil || o.Size != 10<<30 {
		t.Errorf("got %v, %v", o, err)
	}
}

// TestEveryFaultIsDetected truncates an archive and flips a bit at many offsets. No fault may go unnoticed, and no
// object may come out changed.
func TestEveryFaultIsDetected(t *testing.T) {
	t.Parallel()
	archive, want := write(t, small), texts(small)
	step := 3
	if testenv.Short(t) {
		step = 37
	}
	for at := len(archive) - 1; at >= 0; at -= step {
		flipped := slices.Clone(archive)
		flipped[at] ^= 1 << (at % 8)
		for fault, input := range map[string][]byte{"truncated": archive[:at], "flipped": flipped} {
			got, err := read(input)
			if err == nil || slices.ContainsFunc(got, func(s string) bool { return !slices.Contains(want, s) }) ||
				fault == "truncated" && at > len("PaxHeader") && !strings.Contains(err.Error(), "truncated") {
				t.Fatalf("%s at byte %d: got %q, %v", fault, at, got, err)
			}
		}
	}
}

func TestCorruptObjectSparesTheOthers(t *testing.T) {
	for _, text := range []string{"first", "AP8=", `"name":"a",`} { // in the data, the omap and the record
		archive := bytes.Replace(write(t, small), []byte(text), []byte("B"+text[1:]), 1)
		if got, err := read(archive); !errors.Is(err, ErrCorrupt) || !slices.Equal(got, texts(small[1:])) {
			t.Errorf("%s: got %q, %v", text, got, err)
		}
	}
}

func TestRetractAndOmit(t *testing.T) {
	var b bytes.Buffer
	w := NewWriter(&b, Info{})
	old, now := newSample("", "x", Striped, make([]byte, 5000), nil), newSample("", "x", Plain, []byte("new"), nil)
	w.Begin(&old.Object)
	w.Write(old.data[:100])
	w.Retract(&old.Object)
	w.Add(&now.Object, now.data)
	w.Omit("", "y", errors.New("it is corrupt"))
	w.Close()
	if got, err := read(b.Bytes()); fmt.Sprint(err) != "the export left it out: it is corrupt" || !slices.Equal(got, []string{now.String()}) {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestRejectedInput(t *testing.T) {
	archive := string(write(t, small))
	object := func(o Object) string { return string(write(t, []sample{{Object: o}})) }
	for _, c := range [][2]string{
		{"", "empty"},
		{"\xce\xff\xce\xff\x02\x00\x00\x00\x12\x00\x00\x00\x0a\x00\x00\x00", "Ceph wrote this"}, // from rados export of Ceph 16
		{"\x28\xb5\x2f\xfd....", "zstd -dc"},
		{"hello", "not an archive"},
		{strings.Repeat("\x00", 10240), "not an archive"},
		{strings.ReplaceAll(archive, format, formatName+"2"), "upgrade zeph"},
		{archive + archive, "concatenated"},
		{object(Object{Name: "x", Layout: "folded"}), "layout"},
		{object(Object{Layout: Plain}), "name"},
	} {
		if _, err := read([]byte(c[0])); err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("got %v, want %q", err, c[1])
		}
	}
}

// FuzzReader checks that no input makes the reader panic or hang, and that no mutation yields a changed object.
func FuzzReader(f *testing.F) {
	f.Add(write(f, small))
	f.Add(writeStamped(f, small))
	f.Add(writeUnstamped(f, small))
	want := texts(small)
	f.Fuzz(func(t *testing.T, archive []byte) {
		got, err := read(archive)
		if err == nil && !slices.Equal(got, want) || slices.ContainsFunc(got, func(s string) bool { return !slices.Contains(want, s) }) {
			t.Errorf("got %q, %v", got, err)
		}
	})
}

// FuzzMembers gets past the checksums, which stop most of FuzzReader's inputs.
func FuzzMembers(f *testing.F) {
	f.Add(`{"kind":"object","name":"a","size":1,"layout":"plain","xattrs":{"a":"AA=="}}`, "a%20 AA==\nb \n")
	f.Fuzz(func(t *testing.T, text, omap string) {
		if r, err := parseRecord(format + " " + Sum(xxhash.Sum64String(text)) + " " + text); err == nil {
			if again, err := parseRecord(r.comment()); err != nil || again.comment() != r.comment() {
				t.Errorf("%s does not survive encoding: %v", text, err)
			}
		}
		first, second := NewOmap(true), NewOmap(false)
		defer first.Close()
		if parseOmap(strings.NewReader(omap), first.Add) == nil && (first.Each(second.Add) != nil || first.Sum() != second.Sum()) {
			t.Errorf("%q does not survive encoding", omap)
		}
	})
}
