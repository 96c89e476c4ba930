package guard

import (
	"testing"

	"zeph/pkg/status"
)

func TestLockout(t *testing.T) {
	t.Parallel()
	entity := func(name, mon string, hasKey bool, rules int) []status.AuthEntity {
		caps := map[string]string{"mon": mon}
		return []status.AuthEntity{{Entity: name, Caps: caps, HasKey: hasKey, Trust: make([]status.AuthRule, rules)}}
	}
	admin := entity("client.admin", "allow *", true, 0)
	for name, c := range map[string]struct {
		before, after []status.AuthEntity
		locksOut      bool
	}{
		"a login is left":         {admin, entity("client.sso", "allow *", false, 1), false},
		"its last rule is gone":   {entity("client.sso", "allow *", false, 1), entity("client.sso", "allow *", false, 0), true},
		"only an OSD is left":     {admin, entity("osd.1", "allow *", true, 0), true},
		"cannot manage keys":      {admin, entity("client.admin", "allow rw", true, 0), true},
		"there was none to begin": {entity("client.app", "allow r", true, 0), nil, false},
	} {
		if _, err := Check(State{Entities: c.before}, State{Entities: c.after}); (err != nil) != c.locksOut {
			t.Errorf("%s: %v", name, err)
		}
	}
}
