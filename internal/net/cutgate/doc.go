// Package cutgate keeps the list of a cluster's injected faults, and makes the partitions and delays among them without
// a packet filter, and therefore without root.
//
// The list is a Dir, which commands, the web UI and chaos runs change, and which every observer reads:
//
//	DIR/faults.json     the partitions and delays that the gates make
//	DIR/injected.json   all other faults, and the latest starts and ends, which the monitors copy to the cluster log
//
// There are two files because daemons of release 0.13 reject any other kind of fault in the first.
//
// A daemon wraps its transport in a gate, which holds back the traffic that the faults name. As with lost TCP packets,
// neither side gets an error, and a connection that outlasts a partition loses no bytes.
//
// Each connection has one gate in charge, for both directions, so that nothing is delayed twice. Between daemons, that
// is the side that dials, because only it can hold back a dial, or the news that the peer has died. Clients have no
// gate, so the daemon takes charge once their hello has named them. A client therefore still notices that a partitioned
// daemon has died, and still gets a monitor's hints, for which it sends no hello.
//
// Daemons need only read DIR. Each holds read locks on two bytes of the directory, which the kernel releases when the
// process exits. One shows that it obeys. The position of the other tells when it started, so a reader in any container
// sees that a daemon has restarted, which ends a kill or pause.
//
// The gate reloads the faults as needed during dials, reads and writes. It has goroutines and buffers only for the
// connections that are being delayed.
package cutgate
