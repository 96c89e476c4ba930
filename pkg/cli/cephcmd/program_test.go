package cephcmd_test

import (
	"testing"

	"zeph/pkg/cli"
	"zeph/pkg/cli/cephcmd"
)

// TestCephCommandsAreFound needs the whole command tree. It is outside package cephcmd because package cli imports
// cephcmd.
func TestCephCommandsAreFound(t *testing.T) {
	t.Parallel()
	cephcmd.CheckTables(t, cli.Command)
}
