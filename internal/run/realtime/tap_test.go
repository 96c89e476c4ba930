package realtime

import (
	"errors"
	"testing"

	"zeph/pkg/wire"
)

func TestTapRejectsUnknownArguments(t *testing.T) {
	t.Parallel()
	if _, _, err := tapFilter([]wire.Setting{{Name: "mon", Value: "a"}, {Name: "object", Value: "x"}}); err != nil {
		t.Errorf("known arguments: %v", err)
	}
	if _, _, err := tapFilter([]wire.Setting{{Name: "objects", Value: "x"}}); !errors.Is(err, wire.Malformed) {
		t.Errorf("a misspelled filter: %v", err)
	}
}
