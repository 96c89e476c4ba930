package authz

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"
)

// operator is a condition operator without its qualifiers.
type operator struct {
	negated bool
	valid   func(operand string) bool             // nil if every operand is valid and may contain variables
	matches func(operand glob, value string) bool // compares one operand with a value; the caller applies negated
}

// operators holds the condition operators by name.
var operators = func() map[string]operator {
	equal := func(g glob, v string) bool { return g.String() == v }
	fold := func(g glob, v string) bool { return strings.EqualFold(g.String(), v) }
	isBool := func(s string) bool { return strings.EqualFold(s, "true") || strings.EqualFold(s, "false") }
	all := map[string]operator{
		"Bool": {false, isBool, fold}, "Null": {false, isBool, fold}, "BinaryEquals": {false, nil, equal},
		"IpAddress": {false, isNetwork, inNetwork}, "NotIpAddress": {true, isNetwork, inNetwork},
	}
	for not, negated := range map[string]bool{"": false, "Not": true} {
		all["String"+not+"Equals"] = operator{negated, nil, equal}
		all["String"+not+"EqualsIgnoreCase"] = operator{negated, nil, fold}
		for _, name := range []string{"String" + not + "Like", "Arn" + not + "Like", "Arn" + not + "Equals"} {
			all[name] = operator{negated, nil, glob.matches}
		}
	}
	for kind, parse := range map[string]func(string) (float64, bool){"Numeric": parseNumber, "Date": parseTime} {
		for name, orders := range map[string][]int{
			"Equals": {0}, "NotEquals": {0}, "LessThan": {-1}, "LessThanEquals": {-1, 0},
			"GreaterThan": {1}, "GreaterThanEquals": {0, 1},
		} {
			all[kind+name] = operator{
				negated: name == "NotEquals",
				valid:   func(s string) bool { _, ok := parse(s); return ok },
				matches: func(g glob, v string) bool {
					operand, _ := parse(g.String())
					value, ok := parse(v)
					return ok && slices.Contains(orders, cmp.Compare(value, operand))
				},
			}
		}
	}
	return all
}()

func parseNumber(s string) (float64, bool) {
	n, err := strconv.ParseFloat(s, 64)
	return n, err == nil && !math.IsNaN(n)
}

// parseTime converts an ISO 8601 date or a Unix time to seconds since the epoch.
func parseTime(s string) (float64, bool) {
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04Z07:00", time.DateOnly} {
		if t, err := time.Parse(layout, s); err == nil {
			return float64(t.UnixMilli()) / 1000, true
		}
	}
	return parseNumber(s)
}

// parseNetwork parses a CIDR block or a single address. The result is invalid for anything else.
func parseNetwork(s string) netip.Prefix {
	if addr, err := netip.ParseAddr(s); err == nil {
		return netip.PrefixFrom(addr, addr.BitLen())
	}
	network, _ := netip.ParsePrefix(s)
	return network
}

func isNetwork(s string) bool { return parseNetwork(s).IsValid() }

func inNetwork(network glob, value string) bool {
	addr, err := netip.ParseAddr(value)
	return err == nil && parseNetwork(network.String()).Contains(addr.Unmap())
}

// condition tests one key with one operator.
type condition struct {
	operator
	name      string // the operator's name without qualifiers
	qualifier string // ForAllValues, ForAnyValue or empty
	ifExists  bool
	key       Key
	operands  []template
}

// conditions parses a Condition element.
func (p *parser) conditions(element json.RawMessage) ([]condition, error) {
	tests, err := uniqueMembers(element)
	if err != nil {
		return nil, err
	}
	var all []condition
	for _, test := range tests {
		c, ok := parseOperator(test.name)
		if !ok {
			return nil, awsError("Invalid Condition type : " + test.name)
		}
		keys, err := uniqueMembers(test.value)
		if err != nil {
			return nil, err
		}
		for _, key := range keys {
			c.key, ok = parseKey(key.name)
			tooNew := p.legacy && !slices.Contains(legacyKeys, c.key.Name)
			if !ok || tooNew {
				return nil, awsError("Policy has an invalid condition key")
			}
			if c.operands, err = p.operands(&c, key.value); err != nil {
				return nil, err
			}
			all = append(all, c)
		}
	}
	return all, nil
}

func parseOperator(name string) (c condition, ok bool) {
	if qualifier, rest, _ := strings.Cut(name, ":"); qualifier == "ForAllValues" || qualifier == "ForAnyValue" {
		c.qualifier, name = qualifier, rest
	}
	c.name, c.ifExists = strings.CutSuffix(name, "IfExists")
	c.operator, ok = operators[c.name]
	hasModifier := c.ifExists || c.qualifier != ""
	return c, ok && (c.name != "Null" || !hasModifier)
}

func (p *parser) operands(c *condition, element json.RawMessage) ([]template, error) {
	texts := scalars(element)
	if texts == nil {
		return nil, errors.New("a condition needs a value or a list of values")
	}
	all := make([]template, len(texts))
	for i, text := range texts {
		var err error
		switch {
		case c.key.Name == "aws:sourceip" && !isNetwork(text):
			err = awsError("Invalid IP address in Conditions")
		case c.valid != nil && !c.valid(text):
			err = fmt.Errorf("%q is not a valid value for %s", text, c.name)
		default:
			all[i], err = p.template(text)
		}
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// holds reports whether a request with the given values for the key satisfies the condition.
func (c *condition) holds(r *Request, values []string) bool {
	passes := func(value string) bool {
		return c.negated != slices.ContainsFunc(c.operands, func(t template) bool {
			operand, ok := t.expand(r)
			return ok && c.matches(operand, value)
		})
	}
	switch {
	case c.name == "Null":
		return passes(strconv.FormatBool(len(values) == 0))
	case len(values) == 0 && c.ifExists:
		return true
	case c.qualifier == "ForAllValues", c.qualifier == "" && c.negated:
		return !slices.ContainsFunc(values, func(value string) bool { return !passes(value) })
	}
	return slices.ContainsFunc(values, passes)
}

// AWS considers a network that is wider than these prefix lengths to be public.
const (
	widestIPv4 = 8
	widestIPv6 = 32
)

// limitsCallers reports whether the condition restricts access to a fixed set of accounts or networks.
func (c *condition) limitsCallers() bool {
	if c.negated || c.ifExists || c.qualifier == "ForAllValues" || c.name == "Null" {
		return false
	}
	return !slices.ContainsFunc(c.operands, func(t template) bool {
		text := t[0].text.String()
		if c.key.Name == "aws:sourceip" {
			network := parseNetwork(text)
			return network.Bits() < widestIPv4 || (network.Addr().Is6() && network.Bits() < widestIPv6)
		}
		return !slices.Contains(callerKeys, c.key.Name) || len(t) > 1 || strings.ContainsAny(text, "*?") ||
			strings.EqualFold(text, "anonymous")
	})
}
