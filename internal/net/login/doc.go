// Package login verifies the tokens of users and machines that log in through an OpenID Connect provider, called the
// issuer, such as Okta or AWS.
//
//   - A client that has a token sends it, and Checker verifies it and returns its claims.
//   - For a user without a token, Checker starts a device login: the user opens the issuer's web page and approves the
//     login there while the client polls. The issuer sends the token to the monitor, which never passes it on.
//
// This package decides whether a token is genuine and intended for this cluster. The leader monitor then uses the
// claims to decide who may log in.
//
// Issuers are contacted over HTTPS, with limits on the number, duration and size of requests (see transport). Their
// signing keys are cached for a minute. A token that they do not verify has them fetched again, but at most every five
// seconds, so login attempts with bad tokens put no load on the issuers. A request that fails is retried. Only logins
// depend on an issuer, so an issuer outage affects nothing but new logins.
package login
