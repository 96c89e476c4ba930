package archive

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"testing"

	"zeph/internal/test/testenv"
)

// numbered returns n objects, some of which have omaps or holes.
func numbered(prefix string, n int) (all []sample) {
	for i := range n {
		s := newSample("", fmt.Sprint(prefix, i), Plain, bytes.Repeat([]byte{byte(i + 1)}, 300*(i%5)), nil)
		switch i % 7 {
		case 3:
			s.omap = map[string]string{"k": s.Name}
		case 5:
			s = newSample("ns", s.Name, Patched, holes(9000, 8999-i), nil)
		}
		all = append(all, s)
	}
	return all
}

// writeUnstamped and writeStamped write the members as releases 0.4 and 0.5 did. The closing record's checksum is
// wrong, which matters only in an intact archive.
func writeUnstamped(t testing.TB, samples []sample) []byte { return restamp(write(t, samples), 0) }
func writeStamped(t testing.TB, samples []sample) []byte {
	return restamp(write(t, samples), rand.Uint64()|1)
}

// restamp removes an archive's labels and all comments but the records. Unless id is 0, it adds stamps and echoes.
func restamp(archive []byte, id uint64) (out []byte) {
	var names []string
	echoed := 0
	s := newSource(bytes.NewReader(archive))
	for m := s.peekMember(); m.err == nil; m = s.peekMember() {
		number, due := len(names), echoed
		switch m.Kind {
		case kindObject:
			names = append(names, echoName(m.Namespace, m.Name))
			due = len(names) - echoLag
		case kindEnd:
			due = len(names)
		}
		var pax []byte
		if id != 0 && due > echoed {
			words := append([]string{fmt.Sprint(echoed)}, names[echoed:due]...)
			pax = appendPAX(pax, "comment", seal(numberedEchoFormat, words))
			echoed = due
		}
		for at := block; ; {
			key, value, n := s.peekPAX(at)
			isRecord := strings.HasPrefix(value, format)
			if key != "comment" || isRecord {
				pax = appendPAX(pax, key, value)
			}
			if isRecord {
				break
			}
			at += n
		}
		h := appendUstar(nil, paxName, "", 'x', usualMode, uint64(len(pax)), 0)
		if id != 0 {
			setField(h[linkAt:][:100], fmt.Sprintf(stampFormat, id, len(out), number))
			octal(h[148:154], checksum(h))
		}
		rest := archive[s.offset:][m.headers-block : m.length()]
		out = append(out, slices.Concat(h, pax, padding(uint64(len(pax))), rest)...)
		s.moveTo(s.offset + m.length())
	}
	return append(out, zeros[:2*block]...)
}

// starts returns the offsets of an intact archive's members.
func starts(archive []byte) (all []int) {
	s := newSource(bytes.NewReader(archive))
	for m := s.peekMember(); m.err == nil; m = s.peekMember() {
		all = append(all, int(s.offset))
		s.moveTo(s.offset + m.length())
	}
	return all
}

var writers = map[string]func(testing.TB, []sample) []byte{
	"labeled": write, "stamped": writeStamped, "unstamped": writeUnstamped,
}

func zeroed(archive []byte, at ...int) []byte {
	archive = slices.Clone(archive)
	for _, i := range at {
		clear(archive[i:min(i+sector, len(archive))])
	}
	return archive
}

// expectLoss reads a corrupt archive, and checks that it yields all but at most the given number of objects, and no
// others. It returns the missing objects.
func expectLoss(t *testing.T, what string, in io.Reader, samples []sample, most int) (lost []sample, err error) {
	t.Helper()
	got, err := readFrom(in)
	lost = slices.DeleteFunc(slices.Clone(samples), func(s sample) bool { return slices.Contains(got, s.String()) })
	if !errors.Is(err, ErrCorrupt) || len(got)+len(lost) != len(samples) || len(lost) > most {
		t.Fatalf("%s: read %d of %d objects and lost %d: %v", what, len(got), len(samples), len(lost), err)
	}
	return lost, err
}

// TestResync zeroes each sector in turn, in an archive that has other archives among its objects.
func TestResync(t *testing.T) {
	t.Parallel()
	for outer, write := range writers {
		samples := numbered("own", 20)
		for i, inner := range []string{"stamped", "unstamped", "labeled"} {
			samples[4+6*i] = newSample("", inner+".tar", Plain, writers[inner](t, numbered("nested", 8)), nil)
		}
		archive := write(t, samples)
		all := starts(archive)
		step := 3 * block
		if testenv.Short(t) {
			step = 13 * block
		}
		for at := 0; at+sector <= all[len(all)-1]; at += step {
			bad := zeroed(archive, at)
			if bytes.Equal(bad, archive) {
				continue
			}
			var in io.Reader = bytes.NewReader(bad)
			if at/step%2 == 0 {
				in = io.MultiReader(in) // a pipe
			}
			lost, err := expectLoss(t, fmt.Sprintf("%s, byte %d", outer, at), in, samples, 4)
			for _, s := range lost {
				if outer != "unstamped" && !strings.Contains(err.Error(), "<"+s.Name+">") {
					t.Fatalf("byte %d: %s is lost, but not named: %v", at, s.Name, err)
				}
			}
		}
	}
}

// TestResyncTruncatedNested hides an archive without either end, whose last member is adjacent to the next outer one.
func TestResyncTruncatedNested(t *testing.T) {
	for name, write := range writers {
		inner := write(t, numbered("nested", 9))
		cuts := starts(inner)
		for _, cut := range []int{cuts[len(cuts)-1], cuts[len(cuts)-1] - block, cuts[6] + 100} {
			samples := numbered("own", 20)
			samples[2] = newSample("", "part.tar", Plain, inner[:cut], nil)
			archive := write(t, samples)
			expectLoss(t, fmt.Sprint(name, cut), bytes.NewReader(zeroed(archive, starts(archive)[3])), samples, 5)
		}
	}
}

func TestResyncRepeatedly(t *testing.T) {
	samples := numbered("own", 3*echoLag)
	for name, write := range writers {
		archive := write(t, samples)
		lost, err := expectLoss(t, name, bytes.NewReader(zeroed(archive, 2*sector, 20*sector, 60*sector)), samples, 10)
		if name != "unstamped" && strings.Count(err.Error(), "<own") != len(lost) {
			t.Errorf("%d objects are lost: %v", len(lost), err)
		}
		expectLoss(t, name+" with dropped bytes", bytes.NewReader(slices.Delete(archive, 9000, 9777)), samples, 3)
	}
}

// badDisk fails to read its second sector.
type badDisk struct{ *bytes.Reader }

func (d badDisk) Read(b []byte) (int, error) {
	switch at := int(d.Size()) - d.Len(); at / sector {
	case 0:
		b = b[:min(len(b), sector-at)]
	case 1:
		return 0, syscall.EIO
	}
	return d.Reader.Read(b)
}

func TestUnreadableSector(t *testing.T) {
	samples := numbered("own", 20)
	expectLoss(t, "EIO", badDisk{bytes.NewReader(write(t, samples))}, samples, 4)
}

// TestLongHeaders fills the closing record's echo and an object's attributes with characters that must be escaped.
func TestLongHeaders(t *testing.T) {
	var samples []sample
	for i := range echoLag + 1 {
		samples = append(samples, newSample(strings.Repeat("\x01", 255), fmt.Sprint(i, strings.Repeat("\x01", 1020)), Plain, nil, nil))
	}
	for i := range 240 {
		samples[echoLag].Xattrs[fmt.Sprint(i, strings.Repeat("\x01", 250))] = []byte{}
	}
	if got, err := read(write(t, samples)); err != nil || !slices.Equal(got, texts(samples)) {
		t.Errorf("read %d objects: %v", len(got), err)
	}
}
