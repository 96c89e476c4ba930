// Package authcmd has the commands that manage who may use a cluster: keys and caps (auth, whoami), logins through a
// provider (login, logout), and the record of who did what (audit).
//
// Files with keys or tokens are written so that only their owner can read them.
package authcmd
