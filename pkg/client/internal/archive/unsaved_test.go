package archive

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"
)

// TestManyUnsaved lists ten times as many names as the closing member has room for.
func TestManyUnsaved(t *testing.T) {
	var b bytes.Buffer
	w, name := NewWriter(&b, Info{Pool: "demo"}), strings.Repeat("a /", 100)
	count := 10 * maxUnsavedBytes / len(name)
	for range count {
		w.AddUnsaved("tenant", name)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	r, err := NewReader(&b, Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if _, err := r.Next(); err != io.EOF {
		t.Fatal(err)
	}
	all := r.Unsaved()
	named := len(all) - 1
	if all[0].Namespace != "tenant" || all[0].Name != name {
		t.Errorf("the first is %q in %q", all[0].Name, all[0].Namespace)
	}
	if !strings.Contains(all[named].Error(), fmt.Sprintf(" %d more", count-named)) {
		t.Errorf("%d of %d are named, and then: %v", named, count, all[named])
	}
}
