package cli

// daemons is empty because the daemons do not run on Windows.
var daemons map[string]func() int

const faultsGrace = 0

func hasChaosToUndo() bool { return false }
