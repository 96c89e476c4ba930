package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/cli/app"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// setMany sets more omap entries or attributes than fit in one write.
func setMany(t *testing.T, p client.Pool, name string, n int, set func(*client.Write, string, []byte) *client.Write) {
	t.Helper()
	for first := 0; first < n; first += 1000 {
		w := new(client.Write)
		for i := first; i < min(first+1000, n); i++ {
			set(w, fmt.Sprint(i), []byte{byte(i)})
		}
		if _, err := p.Apply(t.Context(), name, w); err != nil {
			t.Fatal(err)
		}
	}
}

// contentOf returns the contents of a pool, keyed by namespace/name.
func contentOf(t *testing.T, pool client.Pool) map[string]string {
	t.Helper()
	all := make(map[string]string)
	for info, listErr := range pool.List(t.Context(), client.ListOptions{AllNamespaces: true}) {
		p, nsErr := pool.Namespace(info.Namespace)
		var b bytes.Buffer
		_, getErr := p.GetTo(t.Context(), info.Name, &b)
		attrs, err := p.Xattrs(t.Context(), info.Name)
		fmt.Fprint(&b, attrs, info.Striped)
		for row, rowErr := range p.Omap(t.Context(), info.Name, "") {
			fmt.Fprint(&b, row)
			err = errors.Join(err, rowErr)
		}
		if err := errors.Join(listErr, nsErr, getErr, err); err != nil {
			t.Fatal(err)
		}
		all[info.Namespace+"/"+info.Name] = b.String()
	}
	return all
}

func TestCopyPoolKeepsEverything(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 3)
	src, dst := c.Pool("demo"), c.Pool("other")
	inner, nsErr := src.Namespace("ns")
	large := bytes.Repeat([]byte("zeph!"), client.PieceSize/4)
	_, putErr := inner.Put(t.Context(), "striped", bytes.NewReader(large), client.PutOptions{Xattrs: map[string][]byte{"empty": {}}})
	_, appendErr := src.Append(t.Context(), "appended", large)
	if err := errors.Join(nsErr, putErr, appendErr); err != nil {
		t.Fatal(err)
	}
	setMany(t, inner, "striped", 1200, (*client.Write).SetOmap)
	setMany(t, src, "../odd\n/", 2500, (*client.Write).SetOmap)
	setMany(t, src, "../odd\n/", 1100, (*client.Write).SetXattr)
	code, said := runOn(t, c, strings.Fields("cp -r demo other -o json"))
	if code != 0 || !strings.Contains(said, `"objects": 3`) || !strings.Contains(said, `"complete": true`) {
		t.Errorf("exit code %d: %s", code, said)
	}
	if want, got := contentOf(t, src), contentOf(t, dst); !maps.Equal(got, want) {
		t.Errorf("the copies %q differ from %q", slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want)))
	}
}

func TestCopyPrefix(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 3)
	src, dst := c.Pool("demo"), c.Pool("other")
	for _, name := range []string{"a/x", "a/a/x", "a.tar"} {
		setMany(t, src, name, 1, (*client.Write).SetOmap)
	}
	for _, tt := range []struct {
		line string
		code int
		want string
	}{
		{"demo/a/ other/1", 0, "copied 2 objects"},
		{"demo/a other/2/ --prefix", 0, "copied 3 objects"},
		{"demo/a. other/3 --to-namespace ns --prefix", 0, "copied 1 object"},
		{"demo/b other", 1, "has no object"},
		{"demo demo/backup", 1, "into itself"},
		{"demo/a demo/a2 --prefix", 1, "into itself"},
		{"demo/a demo/a/b", 1, "into itself"},
		{"demo/a demo", 1, "into itself"},
		{"demo/a/ demo", 1, "failed: 1\nthe copy is incomplete"}, // a/a/x would overwrite a/x
	} {
		if code, said := runOn(t, c, strings.Fields("cp -r "+tt.line)); code != tt.code || !strings.Contains(said, tt.want) {
			t.Errorf("cp -r %s: exit code %d: %s", tt.line, code, said)
		}
	}
	if got := strings.Join(slices.Sorted(maps.Keys(contentOf(t, dst))), " "); got != "/1/a/x /1/x /2/a.tar /2/a/a/x /2/a/x ns/3tar" {
		t.Errorf("the copies are %s", got)
	}
}

// TestCopyInterrupted interrupts a copy as soon as the destination exists. The destination must then either have its
// whole omap or not exist.
func TestCopyInterrupted(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 3)
	src, dst := c.Pool("demo"), c.Pool("other")
	setMany(t, src, "x", 5000, (*client.Write).SetOmap)
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	go func() {
		defer interrupt()
		for _, err := dst.Stat(ctx, "x"); errors.Is(err, client.ErrNotFound); {
			_, err = dst.Stat(ctx, "x")
		}
	}()
	var said bytes.Buffer
	a := &app.App{Stdout: &said, Stderr: &said, Timeout: time.Minute, Open: func(context.Context, *app.App) (*client.Client, error) { return c.Client(), nil }}
	code := runApp(ctx, a, strings.Fields("cp -r demo other"))
	if got := contentOf(t, dst); !maps.Equal(got, contentOf(t, src)) && (len(got) > 0 || code == 0 || !strings.Contains(said.String(), "incomplete")) {
		t.Errorf("%d objects are left; exit code %d: %s", len(got), code, &said)
	}
}
