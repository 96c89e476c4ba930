// Package cutgate makes the partitions and delays in a cluster's list of faults without a packet filter, and therefore
// without root. The list is a fault.Dir.
//
// A daemon wraps its transport in a gate, which holds back the traffic that the faults name. As with lost TCP packets,
// neither side gets an error, and a connection that outlasts a partition loses no bytes.
//
// Each connection has one gate in charge, for both directions, so that nothing is delayed twice. Between daemons, that
// is the side that dials, because only it can hold back a dial, or the news that the peer has died. Clients have no
// gate, so the daemon takes charge once their hello has named them. A client therefore still notices that a partitioned
// daemon has died, and still gets a monitor's hints, for which it sends no hello.
//
// The gate reloads the faults as needed during dials, reads and writes. It has goroutines and buffers only for the
// connections that are being delayed.
package cutgate
