package render

import (
	"strings"
	"testing"
)

func TestNewJSONEncoder(t *testing.T) {
	t.Parallel()
	var got strings.Builder
	err := NewJSONEncoder(&got).Encode("é\x1b\x7f\u009b\u202e")
	if want := `"é\u001b\u007f\u009b\u202e"` + "\n"; err != nil || got.String() != want {
		t.Errorf("got %q, %v; want %q", got.String(), err, want)
	}
}
