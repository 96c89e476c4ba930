// Package fault describes the faults that are injected into real processes, and keeps the list of the active ones.
//
// Commands, the web UI and chaos runs change a cluster's list, a Dir, through zeph/internal/lab/deployment. Whatever
// makes a network fault follows the list: the daemons' gates read it, and the packet filter's rules are generated from
// it.
//
//	DIR/faults.json     the active faults; absent if there are none
//	DIR/injected.json   the history: lines for the cluster log, and the faults that have ended
//	DIR/steps.json      the web UI's steps that are not faults, such as marking an OSD out
//
// A fault ends when it is healed, when it expires, or when its effect does. Daemons can only read DIR, so they show
// their state with read locks on bytes of the directory, which the kernel releases when the process exits. A reader in
// any container can therefore tell that a daemon obeys the list, and that it has restarted, exited, or woken from a
// pause.
package fault
