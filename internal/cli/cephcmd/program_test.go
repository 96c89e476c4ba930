package cephcmd_test

import (
	"testing"

	"zeph/internal/cli"
	"zeph/internal/cli/cephcmd"
)

// TestCephCommandsAreFound checks the command tables against zeph's whole command tree. It lives in an external test
// package to avoid an import cycle, because package cli imports cephcmd.
func TestCephCommandsAreFound(t *testing.T) {
	t.Parallel()
	cephcmd.CheckTables(t, cli.Command)
}
