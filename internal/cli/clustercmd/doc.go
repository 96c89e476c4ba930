// Package clustercmd implements the commands that inspect and administer a running cluster.
//
// Most of the commands send a single request to the monitors. A query (app.RunQuery) returns a value from package
// status, which is passed through unchanged as JSON or formatted as text. A change that can move data goes through
// whatif.RunChange.
package clustercmd
