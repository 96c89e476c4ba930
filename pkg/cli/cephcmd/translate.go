package cephcmd

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"zeph/pkg/cli/cmdline"
	"zeph/pkg/cli/render"
	"zeph/pkg/client"
)

// translation is a command line of Zeph for one of Ceph.
type translation struct {
	args   []string
	common []string // flags that select cluster, client and time limit; args contains them, too
	format string   // json, yaml, or "" for text
	pretty bool     // JSON on several lines
	out    string   // file for the output; "": stdout
}

// cephRefused lists flags that Zeph refuses, by the argument that they set, with the reason.
var cephRefused = map[string]string{
	"MONITOR":     "the addresses of the monitors are in the cluster file: --cluster FILE",
	"SOCKET":      "daemons have no admin sockets; to see what an OSD does: zeph osd stats OSD",
	"IN":          "this command reads no file",
	"SNAP":        "there are no snapshots",
	"ALL":         "a command works on one namespace: --namespace NAME",
	"STRIPER":     "objects of any size are stored in pieces without it: zeph put",
	"NAMESPACE":   "this command has no namespace",
	"TARGET_POOL": "this command has no second pool",
	"KEEP":        "this command leaves no objects",
	"SIZE":        "this command has no size",
	"OFFSET":      "this command has no offset",
}

// translate returns the command line of Zeph for a line that fits c. If c is nil, the words are Zeph's own, and only the flags are
// Ceph's.
func (tr *translator) translate(l *cephLine, c *cephCommand, given map[string][]string) (*translation, error) {
	refuse := func(format string, args ...any) error {
		return cmdline.Usage(fmt.Errorf("%s: %w", strings.Join(l.words, " "), fmt.Errorf(format, args...)))
	}
	words, flags, used := l.words, []string(nil), []string(nil)
	if c != nil {
		var err error
		if words, flags, used, err = expand(c.zeph, given); err != nil {
			return nil, refuse("%w", err)
		}
	}
	switch l.odd {
	case "":
	case "-h", "--help":
		return &translation{args: append(words, "--help")}, nil
	default:
		return nil, refuse("unknown flag: %s", l.odd)
	}
	if to := cmp.Or(strings.Join(given["TARGET"], ""), strings.Join(given["OBJECT"], "")); strings.HasSuffix(to, "/") && slices.Contains([]string{"put", "cp"}, words[0]) {
		return nil, refuse("the name of the object ends in a slash, and would get the name of the file behind it")
	}
	if c != nil && cephHarm[c.ceph] != "" && l.given["YES"] == nil && l.given["DRY-RUN"] == nil {
		return nil, cmdline.WithAdvice(fmt.Errorf("%s: refused: %s", strings.Join(l.words, " "), cephHarm[c.ceph]), "to confirm, add --yes")
	}
	t := &translation{}
	cmd, _, _ := tr.zeph.Root().Find(words)
	for _, name := range slices.Sorted(maps.Keys(l.given)) {
		value := strings.Join(l.given[name], "")
		switch {
		case slices.Contains(used, name):
		case cephRefused[name] != "":
			return nil, refuse("%s", cephRefused[name])
		case name == "FORMAT":
			switch value {
			case "json", "yaml":
				t.format = value
			case "json-pretty":
				t.format, t.pretty = "json", true
			case "plain", "text", "table":
			default:
				return nil, refuse("--format %q: expected json, json-pretty, yaml or plain", value)
			}
		case name == "OUT":
			if t.out = value; !l.strict && slices.Contains(render.FormatNames, value) {
				t.out, t.format = "", strings.TrimPrefix(value, "table")
			}
		case name == "YES" || name == "FORCE" || name == "WATCH" || name == "DRY-RUN":
			if flag := strings.ToLower(name); cmd.Flags().Lookup(flag) != nil {
				flags = append(flags, strings.TrimSuffix("--"+flag+"="+value, "="))
			} else if name != "YES" {
				return nil, refuse("unknown flag: --%s", flag)
			}
		default:
			t.common = append(t.common, commonFlag(name, value)...)
		}
	}
	flags = append(flags, t.common...)
	if t.format != "" {
		flags = append(flags, "-o", t.format)
	}
	t.args = joinFlags(words, flags)
	return t, nil
}

// commonFlag returns the flag of Zeph that selects the cluster, the client or the time limit, for an argument of cephFlags.
func commonFlag(name, value string) []string {
	switch name {
	case "NAME":
		return []string{"--name", value}
	case "ID":
		return []string{"--name", "client." + value}
	case "KEYRING":
		return []string{"--keyring", value}
	case "CONF":
		if value != "ceph" { // the name that Ceph's clusters have by default
			return []string{"--cluster", value}
		}
	case "TIMEOUT":
		if digits.MatchString(value) {
			value += "s"
		}
		return []string{"--timeout", value}
	}
	return nil
}

// argument matches an argument in cephCommand.zeph, with its value for the case that it is missing.
var argument = regexp.MustCompile(`[A-Z][A-Z_]+`)

var errNoPool = errors.New("the pool is missing: add -p POOL")

// expand puts the given arguments into cephCommand.zeph. It returns the words and the flags, and the names of the arguments.
func expand(zeph string, given map[string][]string) (words, flags, used []string, err error) {
	parts := strings.Fields(zeph)
	for i := 0; i < len(parts); i++ {
		if flag := parts[i]; strings.HasPrefix(flag, "--") {
			if i+1 == len(parts) || strings.HasPrefix(parts[i+1], "--") {
				flags = append(flags, flag)
				continue
			}
			i++
			name, otherwise, _ := strings.Cut(parts[i], "=")
			if argument.FindString(name) != name {
				flags = append(flags, flag, name)
				continue
			}
			used = append(used, name)
			if values, ok := given[name]; ok && len(values) == 0 {
				flags = append(flags, flag)
			} else if value := cmp.Or(strings.Join(values, ","), otherwise); value != "" {
				flags = append(flags, flag, value)
			}
			continue
		}
		part, otherwise, _ := strings.Cut(parts[i], "=")
		names := argument.FindAllString(part, -1)
		if len(names) == 0 {
			words = append(words, part)
			continue
		}
		used = append(used, names...)
		prefix, last := "", names[len(names)-1]
		if pool := names[0]; pool == "POOL" || pool == "TARGET_POOL" {
			if len(given[pool]) == 0 {
				return nil, nil, nil, errNoPool
			}
			if len(names) == 2 {
				prefix = given[pool][0] + "/"
			}
		}
		values := given[last]
		if len(values) == 0 && otherwise != "" {
			values = []string{otherwise}
		}
		for _, v := range values {
			words = append(words, prefix+here(last, v))
		}
	}
	return words, flags, used, nil
}

// joinFlags returns a command line of words and flags. Words that look like flags come after a --.
func joinFlags(words, flags []string) []string {
	at := slices.IndexFunc(words, func(word string) bool { return len(word) > 1 && word[0] == '-' })
	if at < 0 {
		return slices.Concat(words, flags)
	}
	return slices.Concat(words[:at], flags, []string{"--"}, words[at:])
}

// here returns the value of an argument in the form that Zeph expects.
func here(argument, value string) string {
	switch argument {
	case "OBJECT", "TARGET", "ATTR":
		return client.QuoteName(value)
	case "ITEM": // an OSD may be given by its number
		if digits.MatchString(value) {
			return "osd." + value
		}
	case "DAEMON":
		return strings.TrimSuffix(value, ".*")
	case "SETTING":
		return strings.ReplaceAll(value, "-", "_")
	}
	return value
}

// ZephWords returns the words of Zeph for a command of ceph that needs no flags here. It returns other words unchanged.
func ZephWords(words []string) []string {
	if c, given, err := (&cephLine{words: words}).find(cephCommands); c != nil && err == nil {
		if ours, flags, _, err := expand(c.zeph, given); err == nil && len(flags) == 0 {
			return ours
		}
	}
	return words
}
