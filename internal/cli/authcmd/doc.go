// Package authcmd implements the access control commands: keys and caps (auth, whoami), logins through an identity
// provider (login, logout), and the audit trail (audit).
//
// Files that contain keys or tokens are readable only by their owner.
package authcmd
