// Package testenv makes tests independent of the machine and the user that run them.
//
// Importing it isolates the test process and its children: they see none of the user's Zeph, Ceph or AWS settings and
// none of the user's labs, they cache no checksums, and they run in UTC with the C locale and umask 022. A test that
// starts a lab points XDG_RUNTIME_DIR and XDG_STATE_HOME at a directory of its own.
//
// Tests come in two sizes. A plain "go test" runs the tests that need only Go and finish quickly. Every other test
// starts by calling [Long] or, if it has a prerequisite, [Needs], [Program] or [Python]. A missing prerequisite skips
// the test, except in CI, where all prerequisites are installed and a missing one is a failure. A test that only
// does less in a quick run asks [Short] or [Size]. To ask for the long tests and the full sizes, pass -short=false, -run
// or a test's own flag. With -short, a run is always quick.
//
// A test on the wall clock asserts only what is true on any machine, and waits up to [Patience] for it. A time limit
// that cannot be checked in virtual time goes through [Deadline] or [Limit].
package testenv
