package mon

import (
	"fmt"
	"slices"
	"strings"

	"zeph/internal/text/shell"
	"zeph/pkg/wire"
)

// emailOptOut in a rule is not a claim that tokens must have. It admits those without email_verified.
var emailOptOut = wire.Setting{Name: "email_verified", Value: "optional"}

// covers reports whether a token contains all of the rule's claims. A multi-valued claim matches if it includes the
// rule's value.
func (r *authRule) covers(token []wire.Claim) bool {
	missing := func(c wire.Setting) bool {
		return c != emailOptOut && !slices.Contains(valuesOf(token, c.Name), c.Value)
	}
	return !slices.ContainsFunc(r.Claims, missing)
}

// objection explains why the rule rejects a token even though the token has all the claims that the rule requires. It
// returns "" if the rule, which belongs to the named entity, accepts the token.
func (r *authRule) objection(entity string, token []wire.Claim) string {
	for _, c := range r.Claims {
		if flag := unverified(token, c.Name); flag != "" {
			return fmt.Sprintf("the issuer has not verified its %s (%s is not true)", c.Name, flag)
		}
	}
	isVouchedFor := valuesOf(token, "email_verified") != nil || valuesOf(token, "xms_edov") != nil
	if r.claim("email") != "" && !isVouchedFor && !slices.Contains(r.Claims, emailOptOut) {
		return "its token does not say that the email is verified (it has no email_verified); if the issuer's users " +
			"cannot choose their addresses, an administrator can allow that: " + r.optOutCommand(entity)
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

// optOutCommand returns the command that adds a rule like r, but with emailOptOut.
func (r *authRule) optOutCommand(entity string) string {
	words := []string{"zeph auth trust", shell.Quote(entity)}
	for _, c := range append(slices.Clone(r.Claims), emailOptOut) {
		words = append(words, shell.Quote(c.Name+"="+c.Value))
	}
	return fmt.Sprintf("%s ttl=%ds", strings.Join(words, " "), r.TTL)
}

// unverified returns the name of the token's flag that marks the named claim as unverified, or "" if there is none.
// OpenID Connect defines email_verified and phone_number_verified, and Entra ID uses xms_edov for email addresses. Some
// issuers send the flag as a string rather than a boolean. A missing flag says nothing either way.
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
		if objection := r.objection(e.Name, token); objection != "" {
			why = objection
		} else {
			ttl = max(ttl, r.TTL)
		}
	}
	return ttl, why
}
