package api

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/versity/versitygw/auth"
)

// versitygw evaluates bucket policies, but skips any parts that it does not recognize. The code in this file detects
// those parts, so that a new policy is either fully enforced or rejected, and a stored policy never allows more than
// its author intended.

// member is a name-value pair in a JSON object.
type member struct {
	name  string
	value json.RawMessage
}

// is reports whether the member has the given name, ignoring case as encoding/json does.
func (m member) is(name string) bool { return strings.EqualFold(m.name, name) }

// members returns the members of a JSON object in order, including repeated ones. It returns nil for other values.
func members(doc []byte) []member {
	d := json.NewDecoder(bytes.NewReader(doc))
	if t, err := d.Token(); err != nil || t != json.Delim('{') {
		return nil
	}
	var all []member
	for d.More() {
		var m member
		t, err := d.Token()
		if m.name, _ = t.(string); err != nil || d.Decode(&m.value) != nil {
			return nil
		}
		all = append(all, m)
	}
	return all
}

// checkMembers returns an error if a member's name is repeated or is not in known. If known is empty, any name is
// accepted.
func checkMembers(all []member, known ...string) error {
	seen := map[string]bool{}
	for _, m := range all {
		if known != nil && !slices.ContainsFunc(known, m.is) {
			return fmt.Errorf("the element %s is not supported here; use %s", m.name, strings.Join(known, ", "))
		}
		if seen[strings.ToLower(m.name)] {
			return fmt.Errorf("the element %s is repeated", m.name)
		}
		seen[strings.ToLower(m.name)] = true
	}
	return nil
}

// scalars returns the text of a JSON scalar, or of each scalar in an array.
func scalars(value json.RawMessage) []string {
	var list []json.RawMessage
	if json.Unmarshal(value, &list) != nil {
		list = []json.RawMessage{value}
	}
	all := make([]string, len(list))
	for i, v := range list {
		if json.Unmarshal(v, &all[i]) != nil {
			all[i] = string(v)
		}
	}
	return all
}

// policy is a bucket policy, parsed just enough to find what versitygw would skip.
type policy struct {
	members    []member
	statements [][]member
	variables  bool // true if the policy's Version treats ${...} as a variable rather than literal text
}

func parsePolicy(doc []byte) *policy {
	p := &policy{members: members(doc)}
	for _, m := range p.members {
		var list []json.RawMessage
		if m.is("Version") {
			p.variables = slices.Contains(scalars(m.value), string(auth.PolicyVersion2012))
		} else if m.is("Statement") && json.Unmarshal(m.value, &list) == nil {
			for _, s := range list {
				p.statements = append(p.statements, members(s))
			}
		}
	}
	return p
}

// checkPolicy returns MalformedPolicy if any part of a policy would not be enforced. versitygw must already have
// accepted the policy.
func checkPolicy(doc []byte, bucket string) error {
	p := parsePolicy(doc)
	if err := checkMembers(p.members, "Version", "Id", "Statement"); err != nil {
		return invalid("MalformedPolicy", "Policy: %v.", err)
	}
	for i, s := range p.statements {
		if err := errors.Join(p.checkStatement(s), checkResources(s, bucket)); err != nil {
			return invalid("MalformedPolicy", "Statement %d: %v.", i+1, err)
		}
	}
	return nil
}

// checkResources rejects resources in other buckets. versitygw accepts any name that merely starts with the bucket's
// name.
func checkResources(statement []member, bucket string) error {
	for _, resource := range scalars(only(statement, "Resource")) {
		pattern, _, _ := strings.Cut(strings.TrimPrefix(resource, auth.ResourceArnPrefix), "/")
		if ok, _ := path.Match(pattern, bucket); !ok && resource != "" && !strings.HasPrefix(pattern, bucket+"*") {
			return fmt.Errorf("the resource %s is not in this bucket", resource)
		}
	}
	return nil
}

// only returns the named member's value, or nil if the member is missing, null or repeated.
func only(all []member, name string) (value json.RawMessage) {
	for _, m := range all {
		if m.is(name) && (value != nil || string(m.value) == "null") {
			return nil
		} else if m.is(name) {
			value = m.value
		}
	}
	return value
}

// checkStatement returns an error if versitygw would skip a part of a statement.
func (p *policy) checkStatement(s []member) error {
	if err := checkMembers(s, "Sid", "Effect", "Principal", "Action", "Resource", "Condition"); err != nil {
		return err
	}
	for _, name := range []string{"Principal", "Action", "Resource"} {
		if only(s, name) == nil {
			return fmt.Errorf("the element %s is missing", name)
		}
	}
	if err := checkMembers(members(only(s, "Principal")), "AWS"); err != nil {
		return err
	}
	if err := p.checkVariables(scalars(only(s, "Resource"))); err != nil {
		return err
	}
	return p.checkCondition(only(s, "Condition"))
}

var policyVariable = regexp.MustCompile(`\$\{[^}]*\}`)

func (p *policy) checkVariables(values []string) error {
	for _, value := range values {
		if v := policyVariable.FindString(value); p.variables && v != "" {
			return fmt.Errorf("policy variables such as %s are not supported", v)
		}
	}
	return nil
}

// conditionKeys are the policy condition keys that have a value when a request is evaluated. versitygw accepts other
// keys in a policy too, but never supplies values for them.
var conditionKeys = []string{
	"aws:CurrentTime", "aws:EpochTime", "aws:Referer", "aws:SecureTransport", "aws:SourceIp", "aws:UserAgent",
	"s3:delimiter", "s3:max-keys", "s3:prefix", "s3:VersionId", "s3:x-amz-acl",
}

func (p *policy) checkCondition(condition json.RawMessage) error {
	operators := members(condition)
	if err := checkMembers(operators); err != nil {
		return err
	}
	for _, operator := range operators {
		keys := members(operator.value)
		if err := checkMembers(keys, conditionKeys...); err != nil {
			return err
		}
		for _, key := range keys {
			values := scalars(key.value)
			if err := p.checkVariables(values); err != nil {
				return err
			}
			if i := slices.IndexFunc(values, func(v string) bool { return !isOperand(operator.name, v) }); i >= 0 {
				return fmt.Errorf("%q is not a valid value for %s", values[i], operator.name)
			}
		}
	}
	return nil
}

// hasPatternFor reports whether any condition in the policy matches the given condition key against a wildcard pattern.
func (p *policy) hasPatternFor(key string) bool {
	for _, s := range p.statements {
		for _, operator := range members(only(s, "Condition")) {
			if strings.Contains(operator.name, "Like") && only(members(operator.value), key) != nil {
				return true
			}
		}
	}
	return false
}

// isOperand reports whether versitygw can parse value as an operand of the given condition operator. A value that
// versitygw cannot parse never matches.
func isOperand(operator, value string) bool {
	_, notNumber := strconv.ParseFloat(value, 64)
	_, notTime := time.Parse(time.RFC3339, value)
	switch {
	case strings.Contains(operator, "Numeric"):
		return notNumber == nil
	case strings.Contains(operator, "Date"):
		return notNumber == nil || notTime == nil
	case strings.Contains(operator, "Bool"), strings.Contains(operator, "Null"):
		return isBool(value)
	}
	return true
}

// enforceable converts a stored policy into the policy to enforce. An earlier release may have stored a policy that
// checkPolicy now rejects. To fail safe, an Allow statement with unsupported parts is dropped, and a Deny statement
// with unsupported parts is widened to deny more.
func enforceable(doc []byte, bucket string) ([]byte, error) {
	p := parsePolicy(doc)
	flawed := func(s []member) bool { return p.checkStatement(s) != nil }
	if checkMembers(p.members) == nil && !slices.ContainsFunc(p.statements, flawed) {
		return doc, nil
	}
	denies := func(m member) bool { return m.is("Effect") && slices.Contains(scalars(m.value), "Deny") }
	statements := []map[string]any{}
	for _, s := range p.statements {
		if slices.ContainsFunc(s, denies) {
			statements = append(statements, p.widen(s, bucket))
		} else if !flawed(s) {
			kept := map[string]any{}
			for _, m := range s {
				kept[m.name] = m.value
			}
			statements = append(statements, kept)
		}
	}
	return json.Marshal(map[string]any{"Statement": statements})
}

// widen returns a copy of a Deny statement in which every element that cannot be enforced is replaced by one that
// matches all requests.
func (p *policy) widen(s []member, bucket string) map[string]any {
	arn := auth.ResourceArnPrefix + bucket
	wide := map[string]any{"Effect": "Deny", "Principal": "*", "Action": "s3:*", "Resource": []string{arn, arn + "/*"}}
	if v := only(s, "Principal"); v != nil && checkMembers(members(v), "AWS") == nil {
		wide["Principal"] = v
	}
	if v := only(s, "Action"); v != nil {
		wide["Action"] = v
	}
	if v := only(s, "Resource"); v != nil {
		resources := scalars(v)
		for i := range resources {
			if p.variables {
				resources[i] = policyVariable.ReplaceAllString(resources[i], "*")
			}
		}
		wide["Resource"] = resources
	}
	if v := only(s, "Condition"); v != nil && p.checkCondition(v) == nil {
		wide["Condition"] = v
	}
	return wide
}
