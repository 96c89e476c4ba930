package metrics

import (
	"encoding/json"

	"github.com/prometheus/client_golang/prometheus"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

const daemon = "zeph_daemon" // label for the daemon name, such as osd.3

var (
	osdUp       = gauge("zeph_osd_up", "Whether an OSD is up in the osdmap: 1 yes, 0 no.", daemon)
	osdIn       = gauge("zeph_osd_in", "Whether CRUSH places data on an OSD: 1 yes, 0 no.", daemon)
	osdWeight   = gauge("zeph_osd_weight", "Reweight of an OSD, from 0 (out) to 1.", daemon)
	osdMetadata = gauge("zeph_osd_metadata", "Host and device class of an OSD; always 1.", daemon, "hostname", "device_class")
	osdBytes    = gauge("zeph_osd_stat_bytes", "Size of an OSD.", daemon)
	osdUsed     = gauge("zeph_osd_stat_bytes_used", "Used space of an OSD.", daemon)
	osdPGs      = gauge("zeph_osd_numpg", "PGs that CRUSH maps to an OSD.", daemon)

	osdOps      = counter("zeph_osd_ops_total", "Client operations completed.", daemon)
	osdRefused  = counter("zeph_osd_ops_refused_total", "Client operations that an OSD rejected because too many were in flight.", daemon)
	osdCommits  = counter("zeph_osd_commits_total", "Transactions committed by an OSD's store.", daemon)
	osdCorrupt  = counter("zeph_osd_damaged_reads_total", "Reads from an OSD's store that found corruption.", daemon)
	osdInFlight = gauge("zeph_osd_ops_in_flight", "Client operations in flight.", daemon)
	osdSlow     = gauge("zeph_osd_slow_ops", "Operations in flight for longer than osd_op_complaint_time.", daemon)
	osdClient   = counter("zeph_osd_client_bytes_total", "Bytes that clients have read or written.", daemon, "direction")
	osdDuration = prometheus.NewDesc("zeph_osd_op_duration_seconds", "Time from the arrival of a client operation at an OSD to its completion.",
		[]string{daemon}, nil)
)

// osds emits the metrics that the monitors report about each OSD.
func (out output) osds(l *status.OSDDF) {
	for i := range l.OSDs {
		o := &l.OSDs[i]
		name := o.ID.String()
		out.set(osdUp, number(o.Up), name)
		out.set(osdIn, number(o.Reweight > 0), name)
		out.set(osdWeight, float64(o.Reweight)/float64(status.Unit), name)
		out.set(osdMetadata, 1, name, o.Host, o.Class)
		out.set(osdPGs, float64(o.PGs), name)
		if o.Known {
			out.set(osdBytes, float64(o.SizeBytes), name)
			out.set(osdUsed, float64(o.UsedBytes), name)
		}
	}
}

// osdStats holds the fields of the "osd stats" reply that are exported as metrics.
type osdStats struct {
	Ops     uint64  `json:"ops"`
	Done    uint64  `json:"ops_done"`
	Refused uint64  `json:"ops_refused"`
	Slow    uint64  `json:"slow_ops"`
	Txns    uint64  `json:"txns"`
	Damaged uint64  `json:"damaged_reads"`
	Served  *served `json:"served"`
}

// served holds statistics on the client operations that an OSD has served: byte counts and a latency histogram.
type served struct {
	Read    uint64   `json:"read_bytes"`
	Written uint64   `json:"written_bytes"`
	UpTo    []uint64 `json:"up_to_us"`
	Ops     []uint64 `json:"ops"` // operation counts: one bucket per upper bound in UpTo, plus a final overflow bucket
	SumUS   uint64   `json:"ops_sum_us"`
}

// osdStats emits the metrics that an OSD has reported about itself.
func (out output) osdStats(id osdmap.OSDID, answer json.RawMessage) {
	var s osdStats
	name := id.String()
	if err := json.Unmarshal(answer, &s); err != nil {
		out <- prometheus.NewInvalidMetric(osdOps.desc, err)
		return
	}
	out.set(osdOps, float64(s.Done), name)
	out.set(osdRefused, float64(s.Refused), name)
	out.set(osdCommits, float64(s.Txns), name)
	out.set(osdCorrupt, float64(s.Damaged), name)
	out.set(osdInFlight, float64(s.Ops), name)
	out.set(osdSlow, float64(s.Slow), name)
	if s.Served == nil {
		return
	}
	out.set(osdClient, float64(s.Served.Read), name, "read")
	out.set(osdClient, float64(s.Served.Written), name, "write")
	if len(s.Served.Ops) == len(s.Served.UpTo)+1 {
		out <- s.Served.durations(name)
	}
}

// durations returns an OSD's latency histogram, with the cumulative buckets that Prometheus expects.
func (s *served) durations(name string) prometheus.Metric {
	const second = 1e6 // in microseconds
	buckets := make(map[float64]uint64, len(s.UpTo))
	var count uint64
	for i, bound := range s.UpTo {
		count += s.Ops[i]
		buckets[float64(bound)/second] = count
	}
	count += s.Ops[len(s.UpTo)]
	return prometheus.MustNewConstHistogram(osdDuration, count, float64(s.SumUS)/second, buckets, name)
}
