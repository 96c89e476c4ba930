package serve

import (
	"crypto/subtle"
	"fmt"
	"net/http"
)

// role says how much of the web UI a request may use. The zero value has the fewest rights.
type role int

const (
	visitor role = iota // anybody who can reach the server
	owner               // has the token from the owner's link
)

// roleOf returns a request's role. The token comes in a header, because a cookie would also reach the other users'
// ports on the same host, and a URL ends up in logs.
func (s *Server) roleOf(r *http.Request) role {
	given := r.Header.Get("Zeph-Token")
	if given == "" || s.cfg.Token == nil {
		return visitor
	}
	token, err := s.cfg.Token()
	if err != nil || subtle.ConstantTimeCompare([]byte(given), []byte(token)) != 1 {
		return visitor
	}
	return owner
}

// byRole returns a handler that passes each request to the handler for its role.
func (s *Server) byRole(ofOwner, ofVisitor http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s.roleOf(r) == owner {
			ofOwner.ServeHTTP(w, r)
			return
		}
		ofVisitor.ServeHTTP(w, r)
	})
}

// ownerOnly returns a handler that rejects visitors, before they take any of the route's memory or turns.
func (s *Server) ownerOnly(h http.Handler) http.Handler {
	return s.byRole(h, http.HandlerFunc(s.refuseVisitor))
}

func (s *Server) refuseVisitor(w http.ResponseWriter, _ *http.Request) {
	refuse(w, http.StatusForbidden, fmt.Errorf("this needs the owner's link, whose token goes into the header Zeph-Token; "+
		"to print the link: %s", s.cfg.LinkCommand))
}
