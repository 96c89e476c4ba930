package lab

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"zeph/internal/text/textfile"
)

// parseState parses lab.json, which users edit to change the daemons' flags. It rejects unknown and duplicate keys,
// because the next save would silently drop them.
func parseState(text []byte) (*state, error) {
	text, err := textfile.Text(text)
	if err != nil {
		return nil, errors.New("not a text file: expected JSON")
	}
	// Check for trailing data first. Unmarshal rejects it, but a json.Decoder does not.
	if err := json.Unmarshal(text, new(json.RawMessage)); err != nil {
		return nil, err
	}
	if err := checkKeysOnce(json.NewDecoder(bytes.NewReader(text))); err != nil {
		return nil, err
	}
	s, in := &state{}, json.NewDecoder(bytes.NewReader(text))
	in.DisallowUnknownFields()
	if err := in.Decode(s); err != nil {
		return nil, fmt.Errorf("%w: correct the file, or use the release that wrote it", err)
	}
	return s, nil
}

// checkKeysOnce reads one JSON value and returns an error if any object in it has a duplicate key.
func checkKeysOnce(in *json.Decoder) error {
	open, err := in.Token()
	if _, nests := open.(json.Delim); err != nil || !nests {
		return err
	}
	for seen := make(map[string]bool); in.More(); {
		if open == json.Delim('{') {
			token, err := in.Token()
			if err != nil {
				return err
			}
			key := strings.ToLower(fmt.Sprint(token)) // package json matches keys case-insensitively
			if seen[key] {
				return fmt.Errorf("the key %q is repeated", token)
			}
			seen[key] = true
		}
		if err := checkKeysOnce(in); err != nil {
			return err
		}
	}
	_, err = in.Token()
	return err
}
