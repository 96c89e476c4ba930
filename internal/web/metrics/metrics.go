// Package metrics exports the state of a cluster to Prometheus.
//
// Metric names match those of Ceph's exporter wherever the meaning is the same. No label identifies an object, a client
// or a request, so cardinality depends only on the number of daemons and pools.
package metrics

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// Prepare calls state for a request, and returns the handler that responds with the resulting metrics. The response has
// status 200 even if no monitor replied, in which case zeph_up is 0.
func Prepare(r *http.Request, state func(context.Context) State) http.Handler {
	ctx, cancel := inTime(r)
	defer cancel()
	s := state(ctx)
	one := prometheus.NewRegistry()
	one.MustRegister((*snapshot)(&s))
	return promhttp.HandlerFor(one, promhttp.HandlerOpts{
		ErrorHandling: promhttp.ContinueOnError, // one bad value must not fail the whole scrape
		ErrorLog:      slog.NewLogLogger(slog.Default().Handler(), slog.LevelError),
	})
}

// inTime returns a context that expires shortly before Prometheus's scrape timeout, so that even if the cluster does
// not reply, Prometheus gets a response with zeph_up set to 0.
func inTime(r *http.Request) (context.Context, context.CancelFunc) {
	seconds, err := strconv.ParseFloat(r.Header.Get("X-Prometheus-Scrape-Timeout-Seconds"), 64)
	if err != nil || !(seconds > 0 && seconds < 3600) {
		return context.WithCancel(r.Context())
	}
	return context.WithTimeout(r.Context(), time.Duration(seconds*0.8*float64(time.Second)))
}

// snapshot adapts a State to prometheus.Collector.
type snapshot State

// Describe sends nothing, because the set of metrics depends on the state.
func (s *snapshot) Describe(chan<- *prometheus.Desc) {}

// Collect sends all metrics.
func (s *snapshot) Collect(to chan<- prometheus.Metric) {
	out := output(to)
	out.set(up, number(s.Err == nil))
	out.set(buildInfo, 1, cmp.Or(s.Version, "unknown"))
	out.set(scrapeDuration, s.Took.Seconds())
	if s.Status != nil {
		out.cluster(s.Status)
	}
	if s.Mons != nil {
		out.mons(s.Mons)
	}
	if s.PGs != nil {
		out.pgs(s.PGs)
	}
	if s.Space != nil {
		out.space(s.Space)
	}
	if s.Use != nil {
		out.osds(s.Use)
	}
	for id, answer := range s.OSDs {
		out.osdStats(id, answer)
	}
}

// metric holds a metric's name, type and help text.
type metric struct {
	desc *prometheus.Desc
	kind prometheus.ValueType
}

func gauge(name, help string, labels ...string) metric {
	return metric{prometheus.NewDesc(name, help, labels, nil), prometheus.GaugeValue}
}

func counter(name, help string, labels ...string) metric {
	return metric{prometheus.NewDesc(name, help, labels, nil), prometheus.CounterValue}
}

var (
	up             = gauge("zeph_up", "Whether the monitors replied: 1 yes, 0 no.")
	buildInfo      = gauge("zeph_build_info", "The version of the binary that serves these metrics; always 1.", "version")
	scrapeDuration = gauge("zeph_scrape_duration_seconds", "Time that the daemons took to reply.")
)

// output is the channel to which metric values are sent.
type output chan<- prometheus.Metric

// set emits the value of a metric with the given label values.
func (out output) set(m metric, value float64, labels ...string) {
	for i, l := range labels {
		labels[i] = strings.ToValidUTF8(l, "\uFFFD")
	}
	out <- prometheus.MustNewConstMetric(m.desc, m.kind, value, labels...)
}

// number returns 1 for true and 0 for false.
func number(is bool) float64 {
	if is {
		return 1
	}
	return 0
}
