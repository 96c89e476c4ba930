package mon

import (
	"fmt"
	"slices"
	"strings"

	"zeph/pkg/wire"
)

// covers reports whether a token contains all of the rule's claims. A multi-valued claim matches if it includes the
// rule's value.
func (r *authRule) covers(token []wire.Claim) bool {
	missing := func(c wire.Setting) bool { return !slices.Contains(valuesOf(token, c.Name), c.Value) }
	return !slices.ContainsFunc(r.Claims, missing)
}

// objection explains why the rule rejects a token even though the token has all the claims that the rule requires. It
// returns "" if the rule accepts the token.
func (r *authRule) objection(token []wire.Claim) string {
	for _, c := range r.Claims {
		if flag := unverified(token, c.Name); flag != "" {
			return fmt.Sprintf("the issuer has not verified its %s (%s is not true)", c.Name, flag)
		}
	}
	// If the token has several audiences or was issued to another application, the rule must name the authorized party
	// (azp). Otherwise another application that holds the token could replay it to log in to this cluster.
	party, audience := valuesOf(token, "azp"), valuesOf(token, "aud")
	otherParty := len(party) > 0 && !slices.Equal(party, audience)
	if r.claim("azp") == "" && (len(audience) > 1 || otherParty) {
		return "its token was issued to another program or for several audiences, so the rule must include azp=" +
			escaped(strings.Join(party, ","), maxPerson)
	}
	return ""
}

// unverified returns the name of the token's flag that marks the named claim as unverified, or "" if there is none.
// OpenID Connect defines email_verified and phone_number_verified, and Entra ID uses xms_edov for email addresses. Some
// issuers send the flag as a string rather than a boolean. A missing flag does not make the claim unverified, because
// Okta omits the flag from most ID tokens.
func unverified(token []wire.Claim, name string) string {
	for _, c := range token {
		isFlag := c.Name == name+"_verified" || (name == "email" && c.Name == "xms_edov")
		isTrue := len(c.Values) == 1 && (strings.EqualFold(c.Values[0], "true") || c.Values[0] == "1")
		if isFlag && !isTrue {
			return c.Name
		}
	}
	return ""
}

// selects reports whether the rule has a claim that narrows it to particular users, rather than admitting every user of
// the issuer.
func (r *authRule) selects() bool {
	return slices.ContainsFunc(r.Claims, func(c wire.Setting) bool {
		common := c.Name == "iss" || c.Name == "aud" || c.Name == "azp" || c.Name == "xms_edov"
		return !common && !strings.HasSuffix(c.Name, "_verified")
	})
}

// loginTTL returns the longest login duration, in seconds, that any rule grants to a token. If no rule admits the
// token, it returns 0 and the reason.
func (e *authEntity) loginTTL(token []wire.Claim) (ttl uint32, why string) {
	why = "no rule matches its claims"
	if e == nil {
		return 0, why
	}
	for _, r := range e.Trust {
		if !r.covers(token) {
			continue
		}
		if objection := r.objection(token); objection != "" {
			why = objection
		} else {
			ttl = max(ttl, r.TTL)
		}
	}
	return ttl, why
}
