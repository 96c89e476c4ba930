// Package metrics tests the metrics, the alerts and the Grafana dashboard, using a real Prometheus and a lab of real
// daemons. Everything listens on loopback only.
package metrics
