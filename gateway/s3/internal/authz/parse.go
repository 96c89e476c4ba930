package authz

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// awsError is an error in AWS's wording. It is reported verbatim, because clients and their tests match the text.
type awsError string

func (e awsError) Error() string { return string(e) }

// ErrPrincipal is the error for a principal that is malformed or does not exist.
const ErrPrincipal = awsError("Invalid principal in policy")

const (
	errAction   = awsError("Policy has invalid action")
	errResource = awsError("Policy has invalid resource")

	arnPrefix = "arn:aws:s3:::"
)

// parser holds the state that is shared while parsing the elements of one policy.
type parser struct {
	bucket    string
	variables bool // the policy's version treats ${...} as a variable rather than literal text
	legacy    bool // accept only what release 0.2 enforced
}

// ParsePolicy parses the policy of a bucket. It fails unless every part of the policy can be enforced.
func ParsePolicy(doc []byte, bucket string) (*Policy, error) {
	if len(doc) == 0 || doc[0] != '{' {
		return nil, awsError("Policies must be valid JSON and the first byte must be '{'")
	}
	if !json.Valid(doc) {
		return nil, awsError("This policy contains invalid Json")
	}
	top, err := uniqueMembers(doc, "Version", "Id", "Statement")
	list := only(top, "Statement")
	switch {
	case !slices.ContainsFunc(top, func(m member) bool { return m.is("Statement") }):
		return nil, awsError("Missing required field Statement")
	case err != nil:
		return nil, err
	case len(elements(list)) == 0:
		return nil, awsError("Could not parse the policy: Statement is empty!")
	}
	p := &parser{bucket: bucket}
	if version := only(top, "Version"); version != nil {
		if p.variables = hasVariables(version); !p.variables && string(version) != `"2008-10-17"` {
			return nil, awsError("The policy must contain a valid version string")
		}
	}
	policy := &Policy{}
	for i, element := range elements(list) {
		s, err := p.statement(element)
		if _, verbatim := errors.AsType[awsError](err); verbatim {
			return nil, err
		} else if err != nil {
			return nil, fmt.Errorf("statement %d: %w", i+1, err)
		}
		policy.statements = append(policy.statements, s)
	}
	return policy, nil
}

func hasVariables(version json.RawMessage) bool {
	return slices.Equal(scalars(version), []string{"2012-10-17"})
}

// statement parses a policy statement. Even on error it returns a usable statement, in which each element that could
// not be parsed matches every request.
func (p *parser) statement(doc json.RawMessage) (*statement, error) {
	known := []string{"Sid", "Effect", "Principal", "Action", "Resource", "Condition"}
	if !p.legacy {
		known = append(known, "NotPrincipal", "NotAction", "NotResource")
	}
	all, err := uniqueMembers(doc, known...)
	s := &statement{deny: slices.ContainsFunc(all, func(m member) bool {
		return m.is("Effect") && slices.Contains(scalars(m.value), "Deny")
	})}
	if effect := strings.Join(scalars(only(all, "Effect")), ","); effect != "Allow" && effect != "Deny" {
		err = cmp.Or(err, error(awsError("Invalid effect: "+effect)))
	}
	err = cmp.Or(err,
		s.principals.parse(p, all, "Principal", p.principals),
		s.actions.parse(p, all, "Action", p.actions),
		s.resources.parse(p, all, "Resource", p.resources))
	// Release 0.2 treated a null Condition as absent.
	element := only(all, "Condition")
	mentioned := slices.ContainsFunc(all, func(m member) bool { return m.is("Condition") })
	if element != nil || (mentioned && !p.legacy) {
		var bad error
		s.conditions, bad = p.conditions(element)
		err = cmp.Or(err, bad)
	}
	if err == nil && !p.legacy {
		err = s.check()
	}
	return s, err
}

// parse sets the selector from the named element or its negated form, such as Action or NotAction. A statement must
// have exactly one of the two.
func (s *selector[T]) parse(p *parser, all []member, name string, f func(json.RawMessage) ([]T, error)) error {
	s.not = true // a negated empty list matches everything
	value, negated := only(all, name), only(all, "Not"+name)
	not := negated != nil && !p.legacy
	switch {
	case not && value != nil:
		return fmt.Errorf("the elements %s and Not%s cannot be combined", name, name)
	case not:
		value = negated
	case value == nil:
		return fmt.Errorf("the element %s is missing", name)
	}
	items, err := f(value)
	if items != nil {
		s.items, s.not = items, not
	}
	return err
}

// principalARN matches the ARN of an AWS account or an IAM user. The gateway does not distinguish the two, so either
// form can name an S3 account.
var principalARN = regexp.MustCompile(`^arn:aws:iam::(?:([^:*]+):root|[^:*]*:user/(?:[^*]*/)?([^/*]+))$`)

func (p *parser) principals(element json.RawMessage) ([]principal, error) {
	lists := []member{{value: element}}
	if members(element) != nil {
		known := []string{"AWS", "CanonicalUser"}
		if p.legacy {
			known = known[:1]
		}
		var err error
		if lists, err = uniqueMembers(element, known...); err != nil {
			return nil, err
		}
	}
	var all []principal
	for _, list := range lists {
		names := scalars(list.value)
		if names == nil || slices.Contains(names, "") {
			return nil, ErrPrincipal
		}
		mixesWildcard := slices.Contains(names, "*") && len(slices.Compact(names)) > 1
		if mixesWildcard {
			return nil, ErrPrincipal
		}
		for _, name := range scalars(list.value) {
			if m := principalARN.FindStringSubmatch(name); m != nil && !p.legacy {
				all = append(all, principal{m[1] + m[2], true})
			} else {
				all = append(all, principal{name, false})
			}
		}
	}
	if all == nil {
		return nil, ErrPrincipal
	}
	return all, nil
}

func (p *parser) actions(element json.RawMessage) ([]actionSet, error) {
	var all []actionSet
	for _, text := range scalars(element) {
		wildcard := strings.ContainsAny(text, "*?")
		a := actionSet{matchActions(text, objectActions), matchActions(text, bucketActions), wildcard}
		otherService := text != "*" && !strings.HasPrefix(strings.ToLower(text), "s3:")
		if len(a.object)+len(a.bucket) == 0 || otherService {
			return nil, errAction
		}
		all = append(all, a)
	}
	if all == nil {
		return nil, errAction
	}
	return all, nil
}

// resources parses a Resource element. For a legacy policy that uses variables, it returns an error together with
// patterns in which the variables match anything.
func (p *parser) resources(element json.RawMessage) (all []resource, flaw error) {
	for _, text := range scalars(element) {
		text, ok := strings.CutPrefix(text, arnPrefix)
		name, _, slash := strings.Cut(text, "/")
		otherBucket := ok && !p.legacy && !globOf(name).matches(p.bucket) && !strings.HasPrefix(name, p.bucket+"*")
		if !ok || otherBucket {
			return nil, errResource
		}
		t, err := p.template(text)
		if err != nil {
			t, flaw = template{{text: globOf(variable.ReplaceAllString(text, "*"))}}, err
		}
		all = append(all, resource{t, slash || strings.Contains(name, "*"), !slash})
	}
	if all == nil {
		return nil, errResource
	}
	return all, flaw
}

// check rejects a statement whose elements are valid but do not fit together.
func (s *statement) check() error {
	if s.principals.not && !s.deny {
		return errors.New("the element NotPrincipal is valid only with the effect Deny")
	}
	if s.actions.not {
		return nil
	}
	objects := s.resources.not || slices.ContainsFunc(s.resources.items, func(r resource) bool { return r.objects })
	bucket := s.resources.not || slices.ContainsFunc(s.resources.items, func(r resource) bool { return r.bucket })
	for _, a := range s.actions.items {
		for _, c := range s.conditions {
			if !a.wildcard && !c.key.appliesTo(slices.Concat(a.object, a.bucket)[0]) {
				return awsError("Conditions do not apply to combination of actions and resources in statement")
			}
		}
		if (!objects || a.object == nil) && (!bucket || a.bucket == nil) {
			return awsError("Action does not apply to any resource(s) in statement")
		}
	}
	return nil
}
