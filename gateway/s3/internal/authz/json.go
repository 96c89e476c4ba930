package authz

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Policies are read member by member, because encoding/json skips unknown members and keeps only the last of repeated
// ones.

// member is a name-value pair in a JSON object.
type member struct {
	name  string
	value json.RawMessage
}

// is reports whether the member has the given name, ignoring case.
func (m member) is(name string) bool { return strings.EqualFold(m.name, name) }

// members returns the members of a JSON object in order, including repeated ones. It returns nil for other values.
func members(doc []byte) []member {
	d := json.NewDecoder(bytes.NewReader(doc))
	if t, err := d.Token(); err != nil || t != json.Delim('{') {
		return nil
	}
	all := []member{}
	for d.More() {
		var m member
		t, err := d.Token()
		m.name, _ = t.(string)
		if err != nil || d.Decode(&m.value) != nil {
			return nil
		}
		all = append(all, m)
	}
	return all
}

// uniqueMembers is like members, but fails unless doc is an object whose members have distinct names. If known is not
// empty, the names must be among them.
func uniqueMembers(doc []byte, known ...string) ([]member, error) {
	all := members(doc)
	if all == nil {
		return nil, errors.New("expected a JSON object")
	}
	seen := map[string]bool{}
	for _, m := range all {
		name := m.name
		if known != nil {
			i := slices.IndexFunc(known, m.is)
			if i < 0 {
				return all, fmt.Errorf("the element %s is not supported here; use %s",
					m.name, strings.Join(known, ", "))
			}
			name = known[i]
		}
		if seen[name] {
			return all, fmt.Errorf("the element %s is repeated", m.name)
		}
		seen[name] = true
	}
	return all, nil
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

// elements returns the elements of a JSON array. Any other value is treated as a one-element array.
func elements(value json.RawMessage) []json.RawMessage {
	var list []json.RawMessage
	if json.Unmarshal(value, &list) != nil && value != nil {
		return []json.RawMessage{value}
	}
	return list
}

// scalars returns the text of each of a value's elements. It returns nil if there are none, or if one of them is not a
// string, number or Boolean.
func scalars(value json.RawMessage) []string {
	var all []string
	for _, e := range elements(value) {
		text := string(e)
		if strings.ContainsAny(text[:1], "{[n") || (text[0] == '"' && json.Unmarshal(e, &text) != nil) {
			return nil
		}
		all = append(all, text)
	}
	return all
}
