package authz

import (
	"strings"
	"testing"
)

// facts is a Context with fixed values, keyed by a condition key's lowercase name.
type facts struct {
	values map[string][]string
	object Object
}

func (f facts) Values(k Key) []string { return f.values[k.Name] }
func (f facts) Object() Object        { return f.object }

func document(statements ...string) []byte {
	doc := `{"Version":"2012-10-17","Statement":[{` + strings.Join(statements, "},{") + `}]}`
	return []byte(strings.ReplaceAll(doc, "ARN", arnPrefix+"photos"))
}

func mustParse(t *testing.T, statements ...string) *Policy {
	t.Helper()
	p, err := ParsePolicy(document(statements...), "photos")
	if err != nil {
		t.Fatalf("%s: %v", statements, err)
	}
	return p
}

const (
	allow   = `"Effect":"Allow","Principal":"*","Action":"*","Resource":"ARN*"`
	denyGet = `"Effect":"Deny","Principal":"*","Action":"s3:GetObject"`
	denyIf  = denyGet + `,"Resource":"ARN/*","Condition":`
)

// statements maps each statement to a substring of the expected error, or to "" if it is valid.
var statements = map[string]string{
	allow: "",
	denyGet + `,"Resource":"ARN/*","Sid":"a"`:           "",
	denyGet + `,"Resource":["ARN*","ARN/a"]`:            "",
	denyGet + `,"NotResource":"ARN/${aws:username}/*"`:  "",
	denyIf + `{"Bool":{"aws:securetransport":false}}`:   "",
	denyIf + `{"DateLessThan":{"aws:EpochTime":[1,2]}}`: "",

	denyGet:                       "Resource is missing",
	denyGet + `,"Resource":null`:  "Resource is missing",
	denyGet + `,"NotResource":[]`: "invalid resource",
	denyGet + `,"Resource":"ARN"`: "does not apply",
	denyGet + `,"Resource":"ARN/*","NotResource":"ARN/a"`: "cannot be combined",
	denyGet + `,"Resource":"ARN/*","Conditions":{}`:       "Conditions is not supported",
	denyGet + `,"Resource":"ARN/*","resource":"ARN/a"`:    "resource is repeated",
	denyGet + `,"Resource":"ARN2/*"`:                      "invalid resource",
	denyGet + `,"Resource":"ARN/${aws:username"`:          "policy variable",
	denyIf + `[]`:                    "expected a JSON object",
	denyIf + `null`:                  "expected a JSON object",
	denyIf + `{"Bool":{},"Bool":{}}`: "Bool is repeated",
	denyIf + `{"Bool":{"aws:SecureTransport":"no"}}`:       "not a valid value",
	denyIf + `{"Bool":{"aws:SecureTransport":[]}}`:         "needs a value",
	denyIf + `{"StringLike":{"aws:Referer":[null]}}`:       "needs a value",
	denyIf + `{"DateLessThan":{"aws:CurrentTime":"x"}}`:    "not a valid value",
	denyIf + `{"StringLike":{"aws:PrincipalArn":"*"}}`:     "invalid condition key",
	denyIf + `{"StringLike":{"s3:ExistingObjectTag":""}}`:  "invalid condition key",
	denyIf + `{"StringLike":{"aws:Referer":"${aws:foo}"}}`: "policy variable",
	denyIf + `{"StringLike":{"s3:prefix":"a"}}`:            "Conditions do not apply",
	denyIf + `{"NullIfExists":{"aws:Referer":true}}`:       "Invalid Condition type",
	denyIf + `{"IpAddress":{"aws:SourceIp":"1.2.3"}}`:      "Invalid IP address",

	`"Effect":"Deny","Principal":{"AWS":"a","Service":"b"},"Action":"s3:*","Resource":"ARN"`: "Service is not supported",
	`"Effect":"Deny","Principal":{},"Action":"s3:*","Resource":"ARN"`:                        "Invalid principal",
	`"Effect":"Deny","Principal":"*","NotAction":"s3:GetObjcet","Resource":"ARN"`:            "invalid action",
	`"Effect":"Allow","NotPrincipal":{"AWS":"a"},"Action":"s3:*","Resource":"ARN"`:           "only with the effect Deny",
	`"Effect":"deny","Principal":"*","Action":"s3:*","Resource":"ARN"`:                       "Invalid effect",
}

func TestParsePolicy(t *testing.T) {
	for statement, want := range statements {
		_, err := ParsePolicy(document(statement), "photos")
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", statement, err, want)
		}
	}
	list := `[{` + strings.ReplaceAll(allow, "ARN", arnPrefix) + `}]`
	for doc, valid := range map[string]bool{
		`{"Statement":` + list + `}`: true, `{"Statement":` + list[1:len(list)-1] + `}`: true,
		`{"Statement":` + list + `,"Statement":` + list + `}`: false, `{"Statement":` + list + `,"Statements":[]}`: false,
		`{"Statement":` + list + `} {}`: false, `{"Statement":[null]}`: false,
	} {
		if _, err := ParsePolicy([]byte(doc), "photos"); (err == nil) != valid {
			t.Errorf("%s: %v", doc, err)
		}
	}
}

// FuzzPolicy checks two properties: a non-public policy allows nothing to an anonymous caller from an unknown address,
// and a plain policy (see IsPlain) allows no more under release 0.2's parser than under the current parser.
func FuzzPolicy(f *testing.F) {
	for statement := range statements {
		f.Add(document(statement), "k")
		f.Add(document(allow, statement), "alice/*")
	}
	f.Fuzz(func(t *testing.T, doc []byte, key string) {
		r := &Request{Action: "s3:GetObject", Key: key, Context: facts{values: map[string][]string{"aws:referer": {key}}}}
		allows := func(p *Policy) bool { return (&Bucket{Name: "photos", Policy: p}).Decide(r) == Allowed }
		legacy, _ := ParseLegacyPolicy(doc)
		before := allows(legacy)
		p, err := ParsePolicy(doc, "photos")
		if err != nil {
			return
		}
		if now := allows(p); now && !p.IsPublic() || p.IsPlain() && before && !now {
			t.Errorf("%s: allowed: %v, as a legacy policy: %v, public: %v", doc, now, before, p.IsPublic())
		}
	})
}

func TestConditions(t *testing.T) {
	// want has one character (+ for a match) for each of three requests: one without the condition key, one with the
	// first value, and one with both values.
	for _, c := range []struct{ operator, operands, first, second, want string }{
		{"StringEquals", `["a*","b"]`, "ab", "a*", "--+"},
		{"StringNotEquals", `["a","b"]`, "c", "b", "++-"},
		{"StringEqualsIgnoreCase", `"A"`, "a", "b", "-++"},
		{"StringEqualsIfExists", `"a"`, "b", "a", "+-+"},
		{"StringLike", `"a*b?"`, "a*bb", "", "-++"},
		{"StringLike", `"a?"`, "aéé", "aé", "--+"},
		{"StringLike", `"${*}${aws:username}"`, "xalice", "*alice", "--+"},
		{"StringNotLike", `"${aws:Referer}*"`, "", "a", "+++"},
		{"StringEquals", `"${aws:Referer, 'none'}"`, "none", "", "-++"},
		{"ForAllValues:StringEquals", `["a","b"]`, "a", "c", "++-"},
		{"ForAnyValue:StringEquals", `["a","b"]`, "c", "a", "--+"},
		{"ForAnyValue:StringNotEquals", `["a","b"]`, "a", "c", "--+"},
		{"ForAllValues:StringNotLike", `"a*"`, "b", "ab", "++-"},
		{"Null", `true`, "a", "b", "+--"},
		{"Null", `"false"`, "a", "b", "-++"},
		{"NumericLessThanEquals", `10`, "NaN", "10.0", "--+"},
		{"NumericNotEquals", `"1"`, "2", "1", "++-"},
		{"DateGreaterThan", `"2020-01-01"`, "2020-01-01T00:00:00Z", "1577836801", "--+"},
		{"IpAddress", `["10.0.0.0/8","::1"]`, "11.0.0.1", "::ffff:10.1.2.3", "--+"},
		{"NotIpAddress", `"10.0.0.1"`, "10.0.0.2", "10.0.0.1", "++-"},
	} {
		p := mustParse(t, allow+`,"Condition":{"`+c.operator+`":{"aws:UserAgent":`+c.operands+`}}`)
		for n := range 3 {
			values := map[string][]string{"aws:useragent": []string{c.first, c.second}[:n]}
			r := &Request{Account: "alice", Action: "s3:ListBucket", Context: facts{values: values}}
			if got := p.has(false, "photos", r); got != (c.want[n] == '+') {
				t.Errorf("%s %s with %q: got %v", c.operator, c.operands, values, got)
			}
		}
	}
}

func TestIsPublic(t *testing.T) {
	for condition, want := range map[string]bool{
		`{}`: true,
		`{"IpAddress":{"aws:SourceIp":"10.0.0.0/8"}}`:               false,
		`{"IpAddress":{"aws:SourceIp":["10.0.0.0/8","0.0.0.0/1"]}}`: true,
		`{"NotIpAddress":{"aws:SourceIp":"10.0.0.0/8"}}`:            true,
		`{"StringEquals":{"aws:userid":"alice"}}`:                   false,
		`{"StringEqualsIfExists":{"aws:username":"alice"}}`:         true,
		`{"StringLike":{"aws:userid":"a*"}}`:                        true,
		`{"StringEquals":{"aws:Referer":"secret"}}`:                 true,
	} {
		if got := mustParse(t, allow+`,"Condition":`+condition).IsPublic(); got != want {
			t.Errorf("%s: got %v", condition, got)
		}
	}
}

func TestDecide(t *testing.T) {
	canned := func(name, owner string) *ACL {
		acl, _ := Canned(name, owner, "owner")
		return &acl
	}
	policy := func(statements ...string) Bucket {
		return Bucket{ACL: Private("owner"), Policy: mustParse(t, statements...)}
	}
	old, err := ParseLegacyPolicy(document(`"Effect":"Allow","Principal":"bob","Action":"s3:GetObject","Resource":"ARN/*"`))
	if err != nil {
		t.Fatal(err)
	}
	const deny = `"Effect":"Deny","Resource":"ARN*",`
	private, open := Bucket{ACL: Private("owner")}, *canned("public-read-write", "owner")
	for name, c := range map[string]struct {
		bucket Bucket
		object *ACL
		action string
		caps   Caps
		want   string // the callers who are allowed
	}{
		"private":              {private, nil, "GetObject", NoCaps, "owner"},
		"public bucket, list":  {Bucket{ACL: open}, nil, "ListBucket", NoCaps, "owner alice bob anonymous"},
		"public bucket, read":  {Bucket{ACL: open}, nil, "GetObject", NoCaps, "owner"},
		"public bucket, admin": {Bucket{ACL: open}, nil, "DeleteBucket", NoCaps, "owner"},
		"public bucket, purge": {Bucket{ACL: open}, nil, "DeleteObjectVersion", NoCaps, "owner"},
		"authenticated object": {
			private, canned("authenticated-read", "owner"),
			"GetObject", NoCaps, "owner alice bob",
		},
		"guest's object":        {policy(allow), canned("private", "alice"), "GetObject", NoCaps, "alice"},
		"guest's object, tags":  {private, canned("private", "alice"), "GetObjectTagging", NoCaps, "owner alice"},
		"guest's shared object": {private, canned("bucket-owner-read", "alice"), "GetObject", NoCaps, "owner alice"},
		"ACLs disabled": {
			Bucket{ACL: private.ACL, Ownership: BucketOwnerEnforced}, canned("public-read", "alice"),
			"GetObject", NoCaps, "owner",
		},
		"deny beats ACL": {
			policy(deny + `"Principal":"*","Action":"*"`), canned("public-read", "owner"),
			"GetObject", NoCaps, "",
		},
		"deny beats caps": {policy(deny + `"Principal":"*","Action":"*"`), nil, "GetObject", CapsPermit, ""},
		"no lockout": {
			policy(deny + `"Principal":"*","Action":"*"`), nil,
			"DeleteBucketPolicy", NoCaps, "owner",
		},
		"caps beat the owner": {policy(allow), nil, "GetObject", CapsInsufficient, "alice bob anonymous"},
		"NotPrincipal": {
			policy(allow, deny+`"NotPrincipal":{"AWS":"arn:aws:iam::1:user/alice"},"Action":"s3:get*"`), nil,
			"GetObject", NoCaps, "alice",
		},
		"NotAction": {
			policy(allow, deny+`"Principal":{"AWS":"bob"},"NotAction":"s3:Put*"`), nil,
			"GetObject", NoCaps, "owner alice anonymous",
		},
		"NotResource": {
			policy(allow, denyGet+`,"NotResource":"ARN/${aws:username}/*"`), nil,
			"GetObject", NoCaps, "alice",
		},
		"legacy ACL": {
			Bucket{ACL: open, LegacyACL: true}, nil,
			"GetObject", NoCaps, "owner alice bob anonymous",
		},
		"legacy ACL, settings": {
			Bucket{ACL: open, LegacyACL: true}, nil,
			"PutBucketCORS", NoCaps, "owner alice bob",
		},
		"legacy ACL, bypass": {Bucket{ACL: open, LegacyACL: true}, nil, "BypassGovernanceRetention", NoCaps, ""},
		"legacy ACL and policy": {
			Bucket{ACL: open, LegacyACL: true, Policy: old}, nil,
			"GetObject", NoCaps, "bob anonymous",
		},
	} {
		c.bucket.Name = "photos"
		var got []string
		for _, who := range []string{"owner", "alice", "bob", "anonymous"} {
			r := &Request{
				Account: strings.TrimPrefix(who, "anonymous"), Caps: c.caps, Action: "s3:" + c.action, Key: "alice/k",
				Context: facts{object: Object{ACL: c.object}},
			}
			if c.bucket.Decide(r) == Allowed {
				got = append(got, who)
			}
		}
		if got := strings.Join(got, " "); got != c.want {
			t.Errorf("%s: allowed %q, want %q", name, got, c.want)
		}
	}
}
