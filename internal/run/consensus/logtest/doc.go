// Package logtest is the conformance suite for a replicated log (protocol 17). Both package consensus and the simulated
// logs that stand in for it must pass the suite. To test a log, implement Cluster for it and run the Scenarios. The
// checker, Judge, examines every event and reports each violation of these rules:
//
//   - There is a single global order of commands. Each member has applied a prefix of that order, and each command
//     appears in it once.
//   - A proposal completes exactly once. If it is committed, its command is in the order, the proposing member has
//     already applied the command, and the result is the one that the state machine returned. If it is rejected, the
//     command will never be in the order. If the outcome is unknown, either is possible.
//   - A successful barrier covers every command that any member reported as committed before the barrier was requested.
//   - Applied events are contiguous, except after a restart and where a snapshot replaces entries.
//   - Each term has at most one leader. Leader announcements may be late, merged or missing.
//   - A restart preserves everything that was acknowledged. A running, connected majority resumes committing commands
//     within seconds.
package logtest
