package health

import (
	"testing"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
)

// TestManyLines checks that messages about a thousand OSDs are no longer than messages about ten.
func TestManyLines(t *testing.T) {
	t.Parallel()
	var d details
	var ids []osdmap.OSDID
	for id := range osdmap.OSDID(1000) {
		ids = append(ids, id)
		d.add("%v is down", id)
	}
	if n := countOf(d.list()); n != 1000 {
		t.Errorf("the list has %d lines", n)
	}
	if lines := d.list(); len(lines) != maxDetails+1 || lines[0] != "osd.0 is down" || lines[maxDetails] != "and 990 more" {
		t.Errorf("details: %q", lines)
	}
	if got := aboutOSDs(ids, "is down", "are down"); got != "1000 OSDs are down: osd.0, osd.1, osd.2, osd.3, osd.4, osd.5, osd.6, osd.7 and 992 more" {
		t.Errorf("summary: %q", got)
	}
}

// TestShellWord checks that names in suggested commands are quoted to prevent shell injection.
func TestShellWord(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{"demo": "demo", "a.b-c_2": "a.b-c_2", "x;reboot": "'x;reboot'", "it's": `'it'\''s'`, "größe": "'größe'", "": "''"} {
		if got := shellWord(name); got != want {
			t.Errorf("%q: got %s, want %s", name, got, want)
		}
	}
	c := softstate.ShortPool{Pool: osdmap.Pool{Name: "x;reboot"}, Found: 2}
	if got, want := fewerCopies(&c), "zeph pool set 'x;reboot' size 2"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// TestPrintable checks that object names in health checks cannot inject terminal control sequences.
func TestPrintable(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{"cat.jpg": "cat.jpg", "my cat": "my cat", "größe": "größe", "a\x1b[2Jb": `"a\x1b[2Jb"`, "a\nb": `"a\nb"`, "a\u202eb": `"a\u202eb"`} {
		if got := printable(name); got != want {
			t.Errorf("%q: got %s, want %s", name, got, want)
		}
	}
}
