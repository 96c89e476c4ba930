// Package login verifies the tokens of users and machines that log in through an OpenID Connect provider, called the
// issuer, such as Okta or AWS.
//
//   - A client that has a token sends it, and Checker verifies it and returns its claims.
//   - For a user without a token, Checker starts a device login: the user opens the issuer's web page and approves the
//     login there while the client polls. The issuer sends the token to the monitor, which never passes it on.
//
// This package decides whether a token is genuine and intended for this cluster. The leading monitor then uses the
// claims to decide who may log in.
//
// Issuers are contacted over HTTPS, subject to the limits in the transport type. Their keys are cached for a minute, so
// requests with bad tokens put no load on the issuers. Nothing else depends on an issuer, so if one is down, only new
// logins fail.
package login
