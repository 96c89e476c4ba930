package client

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"zeph/pkg/wire"
)

// raceChunk is the chunk size in TestRaces. It is large enough that an unstriped object can exceed the blindBytes and
// firstBytes thresholds.
const raceChunk = 256 << 10

var (
	raceSizes  = map[string]int{"empty": 0, "small": 5, "medium": 200_000, "full": raceChunk, "large": raceChunk + 1}
	raceErrors = map[string]error{
		"not-found": ErrNotFound, "exists": ErrExists, "mismatch": ErrMismatch, "striped": ErrStriped, "swept": ErrSwept,
		"no-access": wire.NoAccess,
	}
)

// TestRaces runs the test cases in testdata/races.txt, which are shared with the Python client.
func TestRaces(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("testdata/races.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range strings.Split(string(text), "\ncase ")[1:] {
		lines := strings.Split(strings.TrimSpace(text), "\n")
		t.Run(lines[0], func(t *testing.T) {
			mine := newRacer(t, map[string]Version{})
			mine.other = newRacer(t, mine.versions)
			mine.other.f.objects = mine.f.objects
			mine.run(lines[1:])
		})
	}
}

// racer is a client in a test case of races.txt. The competing client uses a second fake cluster that shares the same
// objects, because it runs while the first cluster's OSD is blocked on a request.
type racer struct {
	t        *testing.T
	f        *fake
	p        Pool
	other    *racer
	versions map[string]Version
	requests int // the requests of the current call, other than those for chunks
}

func newRacer(t *testing.T, versions map[string]Version) *racer {
	f, p := demo(t)
	p.c.chunk, p.c.cleanupTime = raceChunk, 0 // no race may depend on the time that cleanup takes
	return &racer{t: t, f: f, p: p, versions: versions}
}

func (r *racer) run(lines []string) {
	for len(lines) > 0 {
		line, meanwhile := lines[0], []string(nil)
		for lines = lines[1:]; len(lines) > 0 && lines[0][0] == ' '; lines = lines[1:] {
			meanwhile = append(meanwhile, strings.TrimSpace(lines[0]))
		}
		call, want, _ := strings.Cut(line, " -> ")
		words, args := strings.Fields(call), map[string]string{}
		for _, word := range words[1:] {
			if key, value, ok := strings.Cut(word, "="); ok {
				args[key] = value
			} else {
				args[""] = word
			}
		}
		r.f.set(func() { r.f.writeOnly, r.requests = args["caps"] == "w", 0 })
		reached := r.interrupt(args["at"], meanwhile)
		got, err := r.call(words[0], args)
		if err != nil {
			got = err.Error()
			if errors.Is(err, raceErrors[want]) {
				got = want
			}
		}
		if got != cmp.Or(want, "ok") {
			r.t.Errorf("%s: got %s", line, got)
		}
		if !reached() {
			r.t.Errorf("%s: the call did not reach that point", line)
		}
		if want := args["requests"]; want != "" && want != fmt.Sprint(r.requests) {
			r.t.Errorf("%s: sent %d requests", line, r.requests)
		}
	}
}

// interrupt makes the competing client execute the given script lines when this client reaches the named point. The
// returned function reports whether the point was reached.
func (r *racer) interrupt(point string, lines []string) (reached func() bool) {
	r.f.mu.Lock()
	defer r.f.mu.Unlock()
	reads, done := 0, point == ""
	r.f.before = func(name string, body any) bool {
		if !done && racePoint(name, body, reads) == point {
			done = true
			r.other.f.seq = r.f.seq
			r.other.run(lines)
			r.f.seq = r.other.f.seq
		}
		if _, ok := body.(*wire.Read); ok {
			reads++
		}
		if name == "doc" {
			r.requests++
		}
		return true
	}
	return func() bool {
		r.f.mu.Lock()
		defer r.f.mu.Unlock()
		return done
	}
}

// racePoint returns the name that races.txt uses for a request, given the number of reads before it.
func racePoint(name string, body any, reads int) string {
	w, ok := body.(*wire.Write)
	switch {
	case name != "doc":
		return "chunk"
	case !ok && reads == 0:
		return ""
	case !ok:
		return "reread"
	}
	if last := w.Steps[len(w.Steps)-1]; last.Op == wire.StepSetXattr && strings.HasPrefix(last.Name, attrNote) {
		return "note"
	}
	if reads == 0 {
		return "blind"
	}
	return "commit"
}

func (r *racer) call(verb string, args map[string]string) (result string, err error) {
	ctx, p := r.t.Context(), r.p
	letter, size, _ := strings.Cut(args[""], ":")
	data := bytes.Repeat([]byte(letter), raceSizes[size])
	var info Info
	switch result = "ok"; verb {
	case "put":
		opt := PutOptions{IfAbsent: args["if"] == "absent", IfExists: args["if"] == "exists"}
		if v, ok := r.versions[args["if"]]; ok {
			opt.IfVersion = &v
		}
		if name := args["xattr"]; name != "" {
			opt.Xattrs = map[string][]byte{name: nil}
		}
		info, err = p.Put(ctx, "doc", bytes.NewReader(data), opt)
		if err == nil {
			key := "put " + info.Version.String()
			if _, twice := r.versions[key]; twice {
				result = "the version of another put"
			}
			r.versions[key] = info.Version
		}
	case "get":
		data, info, err = p.Get(ctx, "doc")
		result = raceContent(data)
	case "read":
		buf, n := make([]byte, 2*raceChunk), 0
		if n, err = p.ReadAt(ctx, "doc", buf, 0); err == io.EOF {
			return raceContent(buf[:n]), nil
		}
	case "append":
		_, err = p.Append(ctx, "doc", data)
	case "setxattr":
		err = p.SetXattr(ctx, "doc", args[""], nil)
	case "remove":
		err = p.Remove(ctx, "doc")
	case "xattrs":
		attrs, err := p.Xattrs(ctx, "doc")
		return cmp.Or(strings.Join(sortedKeys(attrs), ","), "none"), err
	case "foreign":
		_, _, err = p.write(ctx, "doc", writeFull(data))
	case "sweep":
		_, err = p.GC(ctx, GCOptions{})
	case "stored":
		h, _, err := p.readHead(ctx, "doc")
		if err != nil {
			return "", err
		}
		return fmt.Sprint(len(r.f.names("")) + len(r.f.names(wire.PiecesNamespace)) + len(h.notes)), nil
	default:
		err = errors.New("unknown call")
	}
	if name := args["as"]; name != "" {
		r.versions[name] = info.Version
	}
	return result, err
}

// raceContent describes data as races.txt does, such as a:small+b:small.
func raceContent(data []byte) string {
	var runs []string
	for len(data) > 0 {
		rest := bytes.TrimLeft(data, string(data[:1]))
		sizes := slices.DeleteFunc(sortedKeys(raceSizes), func(s string) bool { return raceSizes[s] != len(data)-len(rest) })
		runs, data = append(runs, fmt.Sprintf("%c:%s", data[0], strings.Join(sizes, ""))), rest
	}
	return cmp.Or(strings.Join(runs, "+"), "empty")
}
