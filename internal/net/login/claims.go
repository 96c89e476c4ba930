package login

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"zeph/pkg/wire"
)

// claims is a token's claims, in their original order.
type claims []wire.Claim

// parseClaims parses a token's payload. Duplicate claim names are an error, even if they differ in case, because two
// parsers could pick different values. Claims whose value is a JSON object are dropped, because no trust rule can refer
// to them.
func parseClaims(payload []byte) (claims, error) {
	if !json.Valid(payload) {
		return nil, errors.New("expected claims in JSON")
	}
	d := json.NewDecoder(bytes.NewReader(payload))
	d.UseNumber()
	if start, err := d.Token(); err != nil || start != json.Delim('{') {
		return nil, errors.New("expected claims, in a JSON object")
	}
	var all claims
	seen := make(map[string]bool)
	for d.More() {
		t, err := d.Token()
		if err != nil {
			return nil, fmt.Errorf("claims: %w", err)
		}
		name := t.(string) // keys in valid JSON are always strings
		folded := strings.ToLower(strings.ToUpper(name))
		if seen[folded] {
			return nil, fmt.Errorf("the claim %.80q occurs twice", name)
		}
		seen[folded] = true
		var value any
		if err := d.Decode(&value); err != nil {
			return nil, fmt.Errorf("claim %.80q: %w", name, err)
		}
		texts := textsOf(value)
		if len(texts) == 0 && strings.HasSuffix(name, "_verified") {
			// A trust rule may accept a token that has no flag such as email_verified, so dropping a null or malformed flag
			// would let the token through. Treat such a flag as false instead.
			texts = []string{"false"}
		}
		if len(texts) > 0 {
			all = append(all, wire.Claim{Name: name, Values: texts})
		}
	}
	return all, nil
}

// textsOf returns a claim's value, or the elements of its list, as strings.
func textsOf(value any) []string {
	switch v := value.(type) {
	case string:
		return []string{v}
	case json.Number:
		return []string{v.String()}
	case bool:
		return []string{strconv.FormatBool(v)}
	case []any:
		var all []string
		for _, one := range v {
			if _, nested := one.([]any); !nested {
				all = append(all, textsOf(one)...)
			}
		}
		return all
	}
	return nil
}

// get returns the values of a claim.
func (c claims) get(name string) []string {
	for i := range c {
		if c[i].Name == name {
			return c[i].Values
		}
	}
	return nil
}

// one returns the value of a single-valued claim, or "" if the claim is missing or has several values.
func (c claims) one(name string) string {
	if values := c.get(name); len(values) == 1 {
		return values[0]
	}
	return ""
}

// seconds returns a claim as a Unix time. ok is false if the claim is missing or invalid.
func (c claims) seconds(name string) (s int64, ok bool) {
	f, err := strconv.ParseFloat(c.one(name), 64)
	return int64(f), err == nil && f > 0 && f < 1<<40
}
