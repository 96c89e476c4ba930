// Package status defines the replies to commands. Each has a struct, which is sent as JSON in the bulk payload of a
// wire.CommandReply. Monitors and OSDs fill in these structs, and the command line and other clients read them.
//
//	status         Status        osd tree        OSDTree       pg ls, pg dump      PGList
//	health         Health        osd df          OSDDF         pg map              PGMap
//	df             DF            osd ls          OSDList       pg query            Query
//	pool ls, get   Pools         osd dump        ClusterMap    pg list-inconsistent Inconsistent
//	flag ls        Flags         osd new         OSDNew        pg unfound list     Unfound
//	config ls, get Config        ok-to-stop      OkToStop      crush rule ls       Rules
//	mon ls, dump   MonList       safe-to-destroy SafeToDestroy log                 LogLines
//	heartbeat matrix Heartbeats  features      Features      crush dump          as Ceph prints it
//	balancer status Balancer     osd upmap       Upmapped      pool io             PoolsIO
//	top            Top
//
// JSON field names are in snake case and end in their unit: _bytes, _seconds, _ms (milliseconds; timestamps count from
// 1970), _per_second. Fractions and weights are decimals. Lists are never null and have a stable order. A number that
// is not known yet is absent, and the reply's Known or Waiting field indicates when that is the case. Later releases
// may add fields, but never remove one or change its meaning.
package status
