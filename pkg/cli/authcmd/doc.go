// Package authcmd has the commands for access to a cluster: keys and caps (auth, whoami), logins through a
// provider (login, logout), and the record of changes (audit).
//
// Files with keys or tokens are written so that only their owner can read them.
package authcmd
