package archive

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"zeph/internal/test/testenv"
)

// sized returns n objects of about the given size.
func sized(prefix string, n, size int) (all []sample) {
	for i := range n {
		all = append(all, newSample("", fmt.Sprint(prefix, i), Plain, bytes.Repeat([]byte{byte(i) | 1}, size+i), nil))
	}
	return all
}

// changedMembers counts the members of the second archive that are not in the first, byte for byte.
func changedMembers(before, after []byte) (n int) {
	known := map[string]bool{}
	for i, archive := range [][]byte{before, after} {
		all := append(starts(archive), len(archive))
		for j, at := range all[:len(all)-1] {
			text := string(archive[at:all[j+1]])
			if i == 1 && !known[text] {
				n++
			}
			known[text] = true
		}
	}
	return n
}

// TestChangesStayLocal checks what deduplication needs: a new, resized or removed object changes only nearby headers.
func TestChangesStayLocal(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		samples []sample
		reach   int // in members
	}{
		{numbered("small", 10*echoLag), 3 * echoLag},
		{sized("large", 10, echoBytes), 3},
	} {
		before, added := write(t, c.samples), sized("new", 1, 5000)
		if n := changedMembers(before, write(t, c.samples)); n != 2 {
			t.Errorf("%d members differ although no object has changed", n)
		}
		for change, samples := range map[string][]sample{
			"added":    slices.Concat(c.samples[:2], added, c.samples[2:]),
			"replaced": slices.Concat(c.samples[:2], added, c.samples[3:]),
			"removed":  slices.Concat(c.samples[:2], c.samples[3:]),
		} {
			if n := changedMembers(before, write(t, samples)); n > 3+c.reach {
				t.Errorf("%s: %d members differ among %d objects", change, n, len(samples))
			}
		}
	}
}

// TestNoRunsOfZeros checks that headers and padding give restic no reason to end a chunk.
func TestNoRunsOfZeros(t *testing.T) {
	archive := write(t, sized("own", 3, 1))
	if at := bytes.Index(archive[:len(archive)-trailerBytes], zeros[:32]); at >= 0 {
		t.Errorf("32 zeros start at byte %d", at)
	}
}

// selfNested returns objects among which the one at the given index is yesterday's archive of the same pool. That has
// the same objects, except for some that were changed or removed since, and must never come back.
func selfNested(t *testing.T, at int, cut func([]byte) []byte) []sample {
	today := numbered("own", 3*echoLag)
	var yesterday []sample
	for i, s := range today {
		switch i % 4 {
		case 1:
			s.Modified--
		case 3:
			s.Name = strings.ToUpper(s.Name)
		}
		yesterday = append(yesterday, s)
	}
	return slices.Insert(today, at, newSample("", "yesterday.tar", Plain, cut(write(t, yesterday)), nil))
}

func objectAt(archive []byte, name string) int {
	at := bytes.Index(archive, []byte("objects/"+name+"\x00"))
	return bytes.LastIndex(archive[:at], []byte(paxName+"\x00"))
}

// TestSelfNested destroys the headers of an object that holds an archive of its own pool, or a part of one.
func TestSelfNested(t *testing.T) {
	t.Parallel()
	for part, cut := range map[string]func([]byte) []byte{
		"whole":  func(b []byte) []byte { return b },
		"start":  func(b []byte) []byte { return b[:starts(b)[150]] },
		"middle": func(b []byte) []byte { return b[starts(b)[20]:starts(b)[200]] },
		"end":    func(b []byte) []byte { return b[starts(b)[20]:] },
	} {
		places := []int{0, 150, 3 * echoLag}
		if testenv.Short(t) {
			places = places[1:2]
		}
		for _, place := range places {
			samples := selfNested(t, place, cut)
			archive := write(t, samples)
			at := objectAt(archive, "yesterday.tar")
			data := at + bytes.Index(archive[at:], samples[place].data[:block])
			wiped := func(from, to int) []byte {
				return slices.Concat(archive[:from], make([]byte, to-from), archive[to:])
			}
			for fault, c := range map[string]struct {
				bad  []byte
				most int
			}{
				"zeroed":          {wiped(at, data), 1},
				"dropped":         {slices.Concat(archive[:at], archive[data+sector:]), 4},
				"inserted":        {slices.Concat(archive[:at], make([]byte, 777), wiped(at, data)[at:]), 2},
				"long gap":        {wiped(min(starts(archive)[1], at), data), place + 1},
				"lost from start": {wiped(0, data), place + 1},
			} {
				what := fmt.Sprintf("%s at %d, %s", part, place, fault)
				_, err := expectLoss(t, what, io.MultiReader(bytes.NewReader(c.bad)), samples, c.most)
				// Dropped bytes blur where the nested archive ends, so the member that repeats its name is rejected too.
				if fault != "dropped" && !strings.Contains(err.Error(), "<yesterday.tar>") {
					t.Errorf("%s: the lost object is not named: %v", what, err)
				}
				// The outer archive may also end where the nested one does.
				end := len(c.bad) - len(archive) + data + len(samples[place].data)
				if got, err := read(c.bad[:end]); err == nil || len(got) > place {
					t.Errorf("%s, truncated: read %d objects: %v", what, len(got), err)
				}
			}
		}
	}
}

// TestSelfNestedOmaps hides the tail of an archive of the same pool. Its first links lead out of the object that holds
// it, and must not take one of the outer archive's omaps for their own.
func TestSelfNestedOmaps(t *testing.T) {
	t.Parallel()
	withOmaps := func(prefix string) []sample {
		all := sized(prefix, echoLag, 100)
		for i := range all {
			all[i].omap = map[string]string{"state": "ok"}
		}
		return all
	}
	inner := write(t, withOmaps("removed"))
	cuts := starts(inner)
	for cut := cuts[echoLag+10]; cut < cuts[echoLag+12]; cut += block {
		samples := slices.Insert(withOmaps("own"), echoLag-1, newSample("", "part.tar", Plain, inner[cut:], nil))
		archive := write(t, samples)
		at := objectAt(archive, "part.tar")
		clear(archive[at:][:3*block])
		expectLoss(t, fmt.Sprint("from byte ", cut), bytes.NewReader(archive), samples, 1)
	}
}

// TestLinksBridgeGap checks that a short gap needs neither the closing record nor a second pass.
func TestLinksBridgeGap(t *testing.T) {
	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "missing"))
	samples := slices.Concat(numbered("small", 3*echoLag), sized("large", 4, echoBytes), numbered("last", 10))
	samples[100] = newSample("", "other.tar", Plain, writePool(t, "other", numbered("nested", 8)), nil)
	archive := write(t, samples)
	truncated := archive[:starts(archive)[len(starts(archive))-1]]
	for _, name := range []string{"small0", "other.tar", "small190", "large0", "large2", "large3"} {
		pipe := io.MultiReader(bytes.NewReader(zeroed(truncated, objectAt(archive, name))))
		if _, err := expectLoss(t, name, pipe, samples, 3); !strings.Contains(err.Error(), "truncated") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestLongGaps checks that the members between gaps that no link bridges are restored, unless the end is lost too.
func TestLongGaps(t *testing.T) {
	t.Parallel()
	samples := sized("own", 8*echoLag, 0)
	archive := write(t, samples)
	all := starts(archive)
	clear(archive[all[10]:all[150]])
	clear(archive[all[300]:all[440]])
	_, err := expectLoss(t, "two gaps", bytes.NewReader(archive), samples, 280)
	if n := strings.Count(err.Error(), "<own"); n != 2*echoLag {
		t.Errorf("%d objects are named: %v", n, err)
	}
	got, err := read(archive[:all[500]])
	if len(got) != 9 || !strings.Contains(fmt.Sprint(err), "has no closing record") {
		t.Errorf("read %d objects: %v", len(got), err)
	}
}

// TestRiskStale reads archives that have long gaps and no closing record.
func TestRiskStale(t *testing.T) {
	t.Parallel()
	samples := sized("own", 8*echoLag, 0)
	archive := write(t, samples)
	all := starts(archive)
	for _, first := range []int{0, 10} {
		bad := slices.Clone(archive[:all[501]])
		clear(bad[all[first]:all[151]])
		clear(bad[all[301]:all[441]])
		if _, err := read(bad); !strings.Contains(fmt.Sprint(err), "--risk-stale-objects") {
			t.Errorf("the error does not name the flag: %v", err)
		}
		want := texts(slices.Concat(samples[:max(first-1, 0)], samples[150:300], samples[440:500]))
		got, err := readWith(io.MultiReader(bytes.NewReader(bad)), Options{RiskStale: true})
		if !slices.Equal(got, want) || !errors.Is(err, ErrCorrupt) {
			t.Errorf("read %d objects, want %d: %v", len(got), len(want), err)
		}
	}
}

// TestRiskStaleSkipsNested loses the headers of an object that holds an archive of its own pool. Whichever of that
// archive's start, end and successor survives shows that it is nested.
func TestRiskStaleSkipsNested(t *testing.T) {
	t.Parallel()
	const place = 150
	for name, c := range map[string]struct {
		cut   func([]byte) []byte
		later int // the number of later objects that survive
	}{
		"start":     {func(b []byte) []byte { return b[:starts(b)[150]] }, 0},
		"end":       {func(b []byte) []byte { return b[starts(b)[20]:] }, 0},
		"successor": {func(b []byte) []byte { return b[starts(b)[20]:starts(b)[200]] }, 20},
		"all three": {func(b []byte) []byte { return b }, 20},
	} {
		samples := selfNested(t, place, c.cut)
		archive := write(t, samples)
		at := objectAt(archive, "yesterday.tar")
		data := at + bytes.Index(archive[at:], samples[place].data[:block])
		after := data + len(samples[place].data)
		bad := archive[:after+objectAt(archive[after:], samples[place+1+c.later].Name)]
		clear(bad[starts(archive)[1]:data])
		got, err := readWith(bytes.NewReader(bad), Options{RiskStale: true})
		if want := texts(samples[place+1:][:c.later]); !slices.Equal(got, want) || err == nil {
			t.Errorf("%s: read %d objects, want %d: %v", name, len(got), len(want), err)
		}
	}
}

func TestMissingMember(t *testing.T) {
	samples := sized("own", 5, 100)
	archive := write(t, samples)
	all := starts(archive)
	_, err := expectLoss(t, "removed", bytes.NewReader(slices.Concat(archive[:all[2]], archive[all[3]:])), samples, 1)
	if want := fmt.Sprint("<own1> ", errMissing(int64(all[2]))); err.Error() != want {
		t.Errorf("got %q, want %q", err, want)
	}
}

// TestSplice joins two archives of the same objects, whose members fit together.
func TestSplice(t *testing.T) {
	first, second := write(t, small), write(t, small)
	at := starts(first)[3]
	if _, err := read(slices.Concat(first[:at], second[at:])); !errors.Is(err, ErrCorrupt) {
		t.Errorf("got %v", err)
	}
}

func TestNestingDetector(t *testing.T) {
	const id = "0123456789abcdef"
	for size := 1; size < 40; size++ {
		d := nestingDetector{id: []byte(id)}
		for i, content := range []string{"none: " + id[1:], "twice: " + id + id + ".", id[:15] + "."} {
			for part := range slices.Chunk([]byte(content), size) {
				d.scan(part, byteRange{int64(100 * i), int64(100*i + 50)})
			}
		}
		if !slices.Equal(d.found, []byteRange{{100, 150}}) {
			t.Errorf("parts of %d bytes: found %v", size, d.found)
		}
	}
	d := nestingDetector{id: []byte(id)}
	for i := range int64(10 * maxNested) {
		d.scan([]byte(id), byteRange{100 * i, 100*i + 50})
	}
	want := byteRange{100 * (maxNested - 1), 1000*maxNested - 50}
	if len(d.found) != maxNested || d.found[maxNested-1] != want {
		t.Errorf("found %d ranges, of which the last is %v", len(d.found), d.found[len(d.found)-1])
	}
}

// FuzzLabels gets past the checksums that protect labels and summaries.
func FuzzLabels(f *testing.F) {
	f.Add("1 2 3 4 5 6 7 8")
	f.Add("a00 200 400")
	f.Fuzz(func(t *testing.T, text string) {
		if l, ok := parseLabel(text); ok {
			if again, ok := parseLabel(l.String()); !ok || again != l {
				t.Errorf("the label %q does not survive encoding", text)
			}
		}
		if s := parseSummary(seal("", []string{text})[1:]); s != nil {
			again := parseSummary(strings.TrimPrefix(s.comment(), summaryFormat+" "))
			if again == nil || again.offset != s.offset || !slices.Equal(again.nested, s.nested) {
				t.Errorf("the summary %q does not survive encoding", text)
			}
		}
	})
}
