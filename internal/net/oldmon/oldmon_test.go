package oldmon

import (
	"errors"
	"fmt"
	"testing"

	"zeph/pkg/wire"
)

// TestIsMissing uses the errors that the releases send.
func TestIsMissing(t *testing.T) {
	denied := func(text string) error { return fmt.Errorf("top: %w", wire.Denied.Errorf("%s", text)) }
	for _, c := range []struct {
		err   error
		added Addition
		want  bool
	}{
		{denied(`command "top": the monitors know no such command`), Command, true},
		{denied(`command "top": the monitors have no such command; similar commands: tap`), Command, true},
		{denied(`osd.3: unknown command "tap"`), Command, true},
		{denied(`pool rm: unknown argument "pool_id"; it takes name, name2, yes`), Argument("pool_id"), true},
		{denied(`pool rm: unknown argument "pool_id"; expected name, name2, yes`), AnyArgument, true},
		{denied(`pg_num stays 8: PGs of a pool that is in use cannot be split yet; make a new pool and copy`), Splitting, true},
		{denied(`pg_num stays 8: the PGs of an existing pool cannot be split yet; create a new pool`), Splitting, true},

		{nil, Command, false},
		{errors.New(`command "top": the monitors have no such command`), Command, false},
		{denied(`pool rm: unknown argument "pool_id"; expected name`), Argument("pool"), false},
		{denied(`pool rm: unknown argument "pool_id"; expected name`), Command, false},
		{denied(`there is no pool "no such command"`), Command, false},
		{denied(`allow command "x" permits nothing, because the monitors have no such command`), Command, false},
	} {
		if got := IsMissing(c.err, c.added); got != c.want {
			t.Errorf("IsMissing(%v, %q) = %t", c.err, c.added.texts, got)
		}
	}
}
