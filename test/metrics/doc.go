// Package metrics tests what Prometheus and Grafana get: metrics, alerts and the dashboard. It uses the real Prometheus
// and a lab of real daemons. All of it listens on loopback only.
package metrics
