// Package servecmd implements zeph serve, the server of the web UI and the metrics.
package servecmd
