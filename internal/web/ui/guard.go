package ui

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
)

// Guard wraps h and rejects requests whose Host header is not this server's own name or address. This prevents DNS
// rebinding, in which a malicious website resolves its domain name to this machine so that its scripts can read the web
// UI's data. Set local if the server listens only on loopback.
func Guard(local bool, h http.Handler) http.Handler { return guard(local, nil, "", h) }

// GuardHosts is like Guard, but also accepts the given host names, which come from the flag --allow-host.
func GuardHosts(local bool, hosts []string, h http.Handler) http.Handler {
	return guard(local, hosts, ", or start zeph serve with --allow-host NAME", h)
}

func guard(local bool, hosts []string, advice string, h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !isOwn(r.Host, local, hosts) {
			const why = "this server only accepts requests for its own address: use http://ADDRESS:PORT"
			http.Error(w, fmt.Sprintf("host %q: %s%s", r.Host, why, advice), http.StatusForbidden)
			return
		}
		w.Header().Set("Cross-Origin-Resource-Policy", "same-origin")
		h.ServeHTTP(w, r)
	})
}

// isOwn reports whether a Host header names this server. IP addresses and names without a dot are safe, because an
// attacker's website cannot use them as its domain name.
func isOwn(host string, local bool, aliases []string) bool {
	name, _, err := net.SplitHostPort(host)
	if err != nil {
		name = strings.Trim(host, "[]") // host has no port
	}
	name = strings.ToLower(name)
	if name == "localhost" || slices.ContainsFunc(aliases, func(a string) bool { return strings.EqualFold(a, name) }) {
		return true
	}
	if ip := net.ParseIP(name); ip != nil {
		return ip.IsLoopback() || !local
	}
	own, err := os.Hostname()
	return err == nil && !local && name == strings.ToLower(own)
}

// IsLocal reports whether a listener accepts only connections from this machine.
func IsLocal(at net.Addr) bool {
	tcp, ok := at.(*net.TCPAddr)
	return ok && tcp.IP.IsLoopback()
}
