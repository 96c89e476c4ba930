package cli

// daemons is empty, because no daemon runs on Windows.
var daemons map[string]func() int

const faultsGrace = 0
