package api

import (
	"strings"
	"testing"

	"github.com/versity/versitygw/auth"
)

const denyGet = `"Effect":"Deny","Principal":"*","Action":"s3:GetObject"`

// statements maps each policy statement to a substring of the expected error, or to "" if the gateway can fully enforce
// the statement.
var statements = map[string]string{
	denyGet + `,"Resource":"ARN/*","Sid":"a"`:                                            "",
	denyGet + `,"Resource":["ARN*","ARN/a"]`:                                             "",
	denyGet + `,"Resource":"ARN/*","Condition":{"Bool":{"aws:securetransport":false}}`:   "",
	denyGet + `,"Resource":"ARN/*","Condition":{"DateLessThan":{"aws:EpochTime":[1,2]}}`: "",

	denyGet:                       "Resource is missing",
	denyGet + `,"Resource":null`:  "Resource is missing",
	denyGet + `,"NotResource":""`: "NotResource is not supported",
	denyGet + `,"Resource":"ARN/*","Conditions":{}`:                                          "Conditions is not supported",
	denyGet + `,"Resource":"ARN/*","resource":"ARN/a"`:                                       "resource is repeated",
	denyGet + `,"Resource":"ARN2/*"`:                                                         "not in this bucket",
	denyGet + `,"Resource":"ARN/${aws:username}/*"`:                                          "policy variables",
	denyGet + `,"Resource":"ARN/*","Condition":{"Bool":{},"Bool":{}}`:                        "Bool is repeated",
	denyGet + `,"Resource":"ARN/*","Condition":{"Bool":{"aws:SecureTransport":"no"}}`:        "not a valid value",
	denyGet + `,"Resource":"ARN/*","Condition":{"DateLessThan":{"aws:CurrentTime":"x"}}`:     "not a valid value",
	denyGet + `,"Resource":"ARN/*","Condition":{"StringLike":{"aws:PrincipalArn":"*"}}`:      "aws:PrincipalArn is not supported",
	denyGet + `,"Resource":"ARN/*","Condition":{"StringLike":{"s3:prefix":"${aws:foo}"}}`:    "policy variables",
	`"Effect":"Deny","Principal":{"AWS":"a","Service":"b"},"Action":"s3:*","Resource":"ARN"`: "Service is not supported",
}

func TestCheckPolicy(t *testing.T) {
	for statement, want := range statements {
		err := checkPolicy([]byte(policyOf("photos", "{"+statement+"}")), "photos")
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", statement, err, want)
		}
	}
	for _, doc := range []string{`{"Statement":[],"Statement":[]}`, `{"Statement":[],"Statements":[]}`} {
		if checkPolicy([]byte(doc), "photos") == nil {
			t.Errorf("%s is accepted", doc)
		}
	}
}

// FuzzEnforceable checks that, for any policy that versitygw can parse, enforceable returns only fully supported
// statements.
func FuzzEnforceable(f *testing.F) {
	for statement := range statements {
		f.Add([]byte(policyOf("photos", "{"+statement+"}")))
	}
	f.Fuzz(func(t *testing.T, doc []byte) {
		if _, err := auth.ParsePolicyDocument(doc); err != nil {
			return
		}
		enforced, err := enforceable(doc, "photos")
		if err != nil {
			t.Fatal(err)
		}
		p := parsePolicy(enforced)
		for _, s := range p.statements {
			if err := p.checkStatement(s); err != nil {
				t.Errorf("%s is enforced as %s: %v", doc, enforced, err)
			}
		}
	})
}
