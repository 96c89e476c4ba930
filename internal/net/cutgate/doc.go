// Package cutgate partitions and delays daemons without a packet filter, and therefore without root.
//
// A daemon wraps its transport in a gate, which holds back the traffic that the rules name. As with lost TCP packets,
// neither side gets an error, and a connection that outlasts a partition loses no bytes. There are two kinds of rules:
//
//	DIR/faults.json   the Faults of all daemons, by peer name; each one expires
//	DIR/osd.3         in a lab, the Rules of one daemon, by port, for zeph lab osd cut; they last until they are healed
//
// Each connection has one gate in charge, for both directions, so that nothing is delayed twice. Between daemons, that
// is the side that dials, because only it can hold back a dial, or the news that the peer has died. Clients have no
// gate, so the daemon takes charge once their hello has named them. A client therefore still notices that a partitioned
// daemon has died, and still gets a monitor's hints, for which it sends no hello.
//
// Daemons need only read DIR. Each shows that it obeys by holding a read lock on one byte of the directory, which the
// kernel releases when the process exits.
//
// The gate reloads the rules as needed during dials, reads and writes. It has goroutines and buffers only for the
// connections that are being delayed.
package cutgate
