package realtime

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/token"

	"zeph/internal/net/auth"
	"zeph/internal/net/socks"
	"zeph/internal/text/textfile"
	"zeph/internal/text/yamlfile"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// This file parses cluster files. The Python parser, python/zeph/_cluster.py, must accept the same files, so both
// parsers are tested against testdata/cluster_files.txt. All scalars are read as strings, because YAML 1.1 and 1.2
// infer different types for some values.

// unportable matches control characters, and the characters that are line breaks only in YAML 1.1.
var unportable = regexp.MustCompile(`[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\x{2028}\x{2029}\x{fffe}\x{ffff}]`)

// ParseCluster parses the text of a cluster file. It rejects unknown keys, so that a misspelled key is not silently
// ignored.
func ParseCluster(text []byte) (*Cluster, error) {
	body, err := clusterDocument(text)
	if err != nil {
		return nil, err
	}
	file, err := fieldsOf(body, "the file", "fsid: UUID", "fsid", "version", "mons", "proxy", "keyring")
	if err != nil {
		return nil, err
	}
	var fsid, version string
	if err := cmp.Or(file.text("fsid", &fsid), file.text("version", &version)); err != nil {
		return nil, err
	}
	c := new(Cluster)
	if c.FSID, err = osdmap.ParseUUID(fsid); err != nil {
		return nil, fmt.Errorf("fsid: %w", err)
	}
	if c.Version, err = strconv.ParseUint(cmp.Or(version, "0"), 10, 64); err != nil {
		return nil, fmt.Errorf("version %q: expected a whole number", version)
	}
	var mons yamlFields
	if !isNull(file["mons"]) {
		if mons, err = fieldsOf(file["mons"], "mons", "a: {control: tcp://10.0.0.1:7100}"); err != nil {
			return nil, err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(mons)) {
		m, err := parseMon(name, mons[name])
		if err != nil {
			return nil, err
		}
		c.Mons = append(c.Mons, m)
	}
	if len(c.Mons) == 0 {
		return nil, errors.New("mons: expected at least one monitor")
	}
	if err := c.parseClientFields(file); err != nil {
		return nil, err
	}
	return c, nil
}

// parseClientFields parses the fields that only a client's cluster file has. An empty value is an error, because a
// client must not silently connect without the proxy or the key.
func (c *Cluster) parseClientFields(file yamlFields) error {
	var keyring string
	if err := cmp.Or(file.text("proxy", &c.Proxy), file.text("keyring", &keyring)); err != nil {
		return err
	}
	if n, ok := file["proxy"]; ok {
		if _, err := socks.ParseProxy(c.Proxy); err != nil {
			return yamlfile.Errorf(n, "proxy: %v", err)
		}
		for _, m := range c.Mons {
			for _, a := range m.Dest().Addrs {
				if !strings.HasPrefix(a.Addr, "tcp://") {
					return fmt.Errorf("mon.%s: %s %q: a proxy can reach only tcp:// addresses", m.Name, a.Name, a.Addr)
				}
			}
		}
	}
	if n, ok := file["keyring"]; ok {
		const expected = "keyring: expected the text of a keyring with one client's key, as zeph relay config --with-key prints it (to name a file, use $ZEPH_KEYRING)"
		ring, err := auth.ParseKeyring([]byte(keyring))
		if err != nil {
			return yamlfile.Errorf(n, "%s: its %v", expected, err)
		}
		if len(ring.Entries) != 1 || !isCompleteClient(&ring.Entries[0]) {
			return yamlfile.Errorf(n, "%s", expected)
		}
		c.Keys.Inline = &ring.Entries[0]
	}
	return nil
}

// isCompleteClient reports whether a keyring section has all that a client needs to authenticate without a login.
func isCompleteClient(e *auth.Entry) bool {
	return strings.HasPrefix(e.Name, "client.") && !e.Key.IsZero() && len(e.Cluster) > 0 && len(e.Ticket) == 0
}

// clusterDocument parses the YAML of a cluster file. It treats tabs as spaces, because YAML libraries disagree about
// where tabs are allowed.
func clusterDocument(src []byte) (ast.Node, error) {
	if len(src) > yamlfile.MaxSize {
		return nil, fmt.Errorf("not a cluster file: larger than %d KiB", yamlfile.MaxSize>>10)
	}
	text, err := textfile.Text(src)
	if err != nil {
		return nil, fmt.Errorf("not a cluster file: %w", err)
	}
	if at := unportable.FindIndex(text); at != nil {
		return nil, fmt.Errorf("line %d: the character %+q is not allowed", bytes.Count(text[:at[0]], []byte("\n"))+1, text[at[0]:at[1]])
	}
	text = []byte(strings.NewReplacer("\t", "        ", "\r\n", "\n").Replace(string(text)))
	body, err := yamlfile.Parse(text)
	if err != nil {
		return nil, err
	}
	if body == nil {
		return nil, errors.New("the file is empty: expected fsid and mons")
	}
	return body, checkPortable(string(text))
}

var (
	directivePattern = regexp.MustCompile(`^%YAML +1\.[0-9]+(?: +#.*| *)$`)
	anchorPattern    = regexp.MustCompile(`^[0-9A-Za-z_-]+$`)
)

// checkPortable rejects syntax that the Go library tolerates but PyYAML does not.
func checkPortable(text string) error {
	lines := strings.Split(text, "\n")
	for _, t := range lexer.Tokenize(text) {
		why, next := "", cmp.Or(t.Next, t)
		switch t.Type {
		case token.DirectiveType:
			if !directivePattern.MatchString(lines[min(t.Position.Line, len(lines))-1]) {
				why = "expected a directive such as %YAML 1.2"
			}
		case token.AnchorType, token.AliasType:
			if !anchorPattern.MatchString(next.Value) || !strings.HasPrefix(next.Origin, next.Value) {
				why = "expected an anchor's name, made of letters, digits, - and _"
			}
		case token.TagType:
			if next.Type == token.AliasType {
				why = "an alias cannot have a tag"
			}
		case token.MappingValueType:
			if t.Prev != nil && t.Prev.Type == token.StringType && strings.IndexAny(t.Prev.Value, "%,]}") == 0 {
				why = "a name that starts with punctuation must be quoted"
			}
		}
		if why != "" {
			return fmt.Errorf("line %d: invalid YAML: %s", t.Position.Line, why)
		}
	}
	return nil
}

func parseMon(name string, n ast.Node) (m ClusterMon, err error) {
	if _, err := wire.ParseEntity("mon." + name); err != nil {
		return m, fmt.Errorf("mons: %w", err)
	}
	f, err := fieldsOf(n, "mon."+name, "control: tcp://10.0.0.1:7100", "control", "bulk", "hints", "store")
	if err != nil {
		return m, err
	}
	m.Name = name
	var store string
	if err := cmp.Or(f.text("control", &m.Control), f.text("bulk", &m.Bulk), f.text("hints", &m.Hints), f.text("store", &store)); err != nil {
		return m, err
	}
	if m.Control == "" {
		return m, fmt.Errorf("mon.%s: the control address is missing", name)
	}
	if store != "" {
		if m.Store, err = osdmap.ParseUUID(store); err != nil {
			return m, fmt.Errorf("mon.%s: store: %w", name, err)
		}
	}
	return m, nil
}

// endpointPattern matches an address in a cluster file.
var endpointPattern = regexp.MustCompile(`^(?:tcp://(?:[\w.-]+|\[[\w:.%-]+\]):[0-9]+|(?:ipc|inproc)://[^\n]+)$`)

// checkEndpoints rejects addresses that no transport can use, which would otherwise show up only as a timeout.
func (c *Cluster) checkEndpoints() error {
	for _, m := range c.Mons {
		for _, a := range m.Dest().Addrs {
			if !endpointPattern.MatchString(a.Addr) {
				return fmt.Errorf("mon.%s: %s %q: expected an address such as tcp://10.0.0.1:7100", m.Name, a.Name, a.Addr)
			}
		}
	}
	return nil
}

// yamlFields holds the values of a YAML mapping, by key.
type yamlFields map[string]ast.Node

// fieldsOf returns the values of a YAML mapping, including those added by a merge key (<<). If the list of known keys
// is not empty, any other key is rejected. The parameters "what" (the mapping's name) and "example" (a sample line from
// such a mapping) are used only in error messages.
func fieldsOf(n ast.Node, what, example string, known ...string) (yamlFields, error) {
	mapping, ok := n.(ast.MapNode)
	if !ok {
		return nil, yamlfile.Errorf(n, "%s: a mapping is expected, with lines such as %s, not a %s", what, example, strings.ToLower(n.Type().String()))
	}
	fields := make(yamlFields)
	var merged []ast.Node
	for next := mapping.MapRange(); next.Next(); {
		switch key := ScalarText(next.Key()); {
		case next.Key().Type() == ast.MergeKeyType:
			merged = []ast.Node{next.Value()}
			if list, ok := next.Value().(*ast.SequenceNode); ok {
				merged = list.Values
			}
		case known != nil && !slices.Contains(known, key):
			return nil, yamlfile.Errorf(next.Key(), "%s: unknown field %q: expected %s", what, key, strings.Join(known, ", "))
		default:
			fields[key] = next.Value()
		}
	}
	for _, source := range merged {
		more, err := fieldsOf(source, what, example, known...)
		if err != nil {
			return nil, err
		}
		maps.Copy(more, fields) // the mapping's own keys, and keys merged earlier, take precedence
		fields = more
	}
	return fields, nil
}

// text stores the text of a scalar in *to, unless the value is missing or null.
func (f yamlFields) text(key string, to *string) error {
	n := f[key]
	if isNull(n) {
		return nil
	}
	if _, ok := n.(ast.ScalarNode); !ok {
		return yamlfile.Errorf(n, "%s: expected one value, not a %s", key, strings.ToLower(n.Type().String()))
	}
	*to = ScalarText(n)
	return nil
}

func isNull(n ast.Node) bool { return n == nil || n.Type() == ast.NullType }
