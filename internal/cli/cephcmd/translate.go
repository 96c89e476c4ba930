package cephcmd

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/pkg/client"
)

// translation is the zeph equivalent of a Ceph command line.
type translation struct {
	args   []string
	common []string // flags for the cluster, client and timeout; also included in args
	watch  []string // the --watch flag, if given; also included in args
	format string   // json, yaml, or "" for text
	pretty bool     // indent JSON
	out    string   // output file; empty for stdout

	keyFile  string   // client key file, if any; zeph has no equivalent flag
	dropped  []string // Argument values that the zeph command does not accept. The cephAnswer handles them instead.
	warnings []string // warnings about flags that have no effect, and other differences from Ceph
}

// cephRefused explains why Zeph rejects certain flags. It is keyed by the argument that the flag sets.
var cephRefused = map[string]string{
	"MONITOR":     "the monitors' addresses come from the cluster file: --cluster FILE",
	"SOCKET":      "daemons have no admin sockets; to see an OSD's activity: zeph osd stats OSD",
	"IN":          "this command reads no file",
	"SNAP":        "this command does not read from a snapshot",
	"ALL":         "a command works on one namespace: --namespace NAME",
	"STRIPER":     "large objects are striped automatically: zeph put",
	"NAMESPACE":   "this command has no namespace",
	"TARGET_POOL": "this command has no second pool",
	"KEEP":        "this command leaves no objects",
	"SIZE":        "this command has no size",
	"OFFSET":      "this command has no offset",
	"OBJECT_SIZE": "each operation covers a whole object, so -b and -O must be equal",
	"USER":        "--setuser and --setgroup are not supported: run the command as that user",
}

// cephHints lists flags that only tune Ceph or its output, each with a warning that explains why the flag has no effect
// in Zeph.
var cephHints = map[string]string{
	"BULK":      "--bulk has no effect: to add PGs later: zeph pool set POOL pg_num N",
	"RUN":       "--run-name has no effect: each benchmark creates its own objects",
	"SHOW_TIME": "--show-time has no effect",
	"VERBOSE":   "--verbose has no effect",
	"NO_VERIFY": "--no-verify has no effect: reads always verify checksums",
}

// isImplied reports whether a flag merely requests the command's default behavior or tunes how data is transferred. c
// may be nil.
func (l *cephLine) isImplied(name string, c *cephCommand, verb string) bool {
	switch name {
	// ALWAYS and DEFAULT request the default behavior. The other flags listed here are handled by commonFlags and
	// translate.
	case "ALWAYS", "DEFAULT", "NAME", "ID", "KEYRING", "CONF", "CLUSTER", "TIMEOUT", "KEYFILE":
		return true
	case "ALL":
		return l.given["DEFAULT"] != nil
	case "FORCE_FULL":
		return verb == "rm"
	case "THREADS", "BLOCK", "OBJECT_SIZE":
		return verb == "put" || verb == "get" || verb == "append"
	case "POOL": // rados accepts a pool with every command
		return l.inherited[name] || (c != nil && slices.Contains(radosCommands, *c))
	}
	return false
}

// translate returns the zeph command line for a Ceph command line that matches c. If c is nil, the words already form a
// zeph command and only the flags need translating.
func (tr *translator) translate(l *cephLine, c *cephCommand, given map[string][]string) (*translation, error) {
	refuse := func(format string, args ...any) error {
		return cmdline.Usage(fmt.Errorf("%s: %w", strings.Join(l.words, " "), fmt.Errorf(format, args...)))
	}
	words, flags, used := l.words, []string(nil), []string(nil)
	if c != nil {
		if strings.HasPrefix(c.ceph, "osd pool create") { // in Ceph, 0 selects the default
			given = maps.Clone(given)
			maps.DeleteFunc(given, func(name string, value []string) bool {
				return slices.Contains([]string{"PG_NUM", "PGP_NUM", "SIZE"}, name) && slices.Equal(value, []string{"0"})
			})
		}
		var err error
		if words, flags, used, err = expand(c.zeph, given); err != nil {
			return nil, refuse("%w", err)
		}
	}
	switch l.odd {
	case "":
	case "-h", "--help":
		if len(words) == 0 { // no zeph command corresponds to the line, so show the help for "zeph ceph"
			words = []string{"ceph"}
		}
		return &translation{args: append(words, "--help")}, nil
	default:
		return nil, refuse("unknown flag: %s", l.odd)
	}
	if to := cmp.Or(strings.Join(given["TARGET"], ""), strings.Join(given["OBJECT"], "")); strings.HasSuffix(to, "/") && len(words) > 0 && slices.Contains([]string{"put", "cp"}, words[0]) {
		return nil, refuse("the object name ends in a slash, so the file's name would be appended to it")
	}
	if pgp := given["PGP_NUM"]; pgp != nil && !slices.Equal(pgp, given["PG_NUM"]) {
		return nil, refuse("pgp_num must equal pg_num")
	}
	t := &translation{common: l.commonFlags(), dropped: l.dropped(c, given, used), keyFile: strings.Join(l.given["KEYFILE"], "")}
	if c != nil && cephDiffers[c.ceph] != "" {
		t.warnings = append(t.warnings, cephDiffers[c.ceph])
	}
	cmd, _, _ := tr.zeph.Root().Find(words)
	for _, name := range slices.Sorted(maps.Keys(l.given)) {
		value := strings.Join(l.given[name], "")
		switch {
		case slices.Contains(used, name), l.isImplied(name, c, cmd.Name()):
		case cephHints[name] != "":
			t.warnings = append(t.warnings, cephHints[name])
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
			t.out = value
			if !l.strict && slices.Contains(render.FormatNames, value) {
				t.out, t.format = "", strings.TrimPrefix(value, "table")
			}
		case name == "YES" || name == "FORCE" || name == "WATCH" || name == "DRY-RUN" || name == "STICKY":
			if flag := strings.ToLower(name); cmd.Flags().Lookup(flag) != nil {
				if name == "WATCH" {
					t.watch = []string{strings.TrimSuffix("--watch="+value, "=")}
				}
				flags = append(flags, strings.TrimSuffix("--"+flag+"="+value, "="))
			} else if name != "YES" {
				return nil, refuse("unknown flag: --%s", flag)
			}
		// Reject the flag only if the command exists. Otherwise zeph's "unknown command" error is more helpful.
		case c != nil || accepts(tr.zeph.Root(), words):
			return nil, refuse("%s does not apply to this command", flagOf(name))
		}
	}
	flags = append(flags, t.common...)
	switch forCeph := l.strict && c != nil && c.answer != nil; {
	case t.format == "", forCeph && c.answer == unformatted && l.given["DRY-RUN"] == nil:
	case forCeph && c.answer.convert != nil:
		flags = append(flags, "-o", "json")
	default:
		flags = append(flags, "-o", t.format)
	}
	t.args = joinFlags(words, flags)
	return t, nil
}

// flagOf returns the long form of the flag that sets an argument.
func flagOf(argument string) string {
	// LEVEL is the only argument that appears in neither cephFlags nor cephSwitches.
	flags := slices.Concat([]string{"--watch-LEVEL"}, cephFlags[argument], cephSwitches[argument])
	return flags[len(flags)-1]
}

// dropped returns the argument values that are not passed on to the zeph command.
func (l *cephLine) dropped(c *cephCommand, given map[string][]string, used []string) (values []string) {
	// Report no dropped values for a command in cephDiffers, because its warning already explains the difference.
	if c == nil || c.zeph == asTyped || cephDiffers[c.ceph] != "" {
		return nil
	}
	names := argument.FindAllString(c.ceph, -1)
	if c.ceph == "df" { // "rados df" also takes -p POOL, which is not part of its pattern
		names = append(names, "POOL")
	}
	for _, name := range names {
		if name != "PGP_NUM" && !slices.Contains(used, name) && !slices.Equal(given[name], []string{"all"}) {
			values = append(values, given[name]...)
		}
	}
	return values
}

// commonFlags returns the zeph flags that select the cluster, the client and the timeout.
func (l *cephLine) commonFlags() (flags []string) {
	value := func(name string) string { return strings.Join(l.given[name], "") }
	name, timeout := value("NAME"), value("TIMEOUT")
	if name == "" && value("ID") != "" {
		name = "client." + value("ID")
	}
	if digits.MatchString(timeout) {
		timeout += "s"
	}
	for _, f := range [][]string{{"--cluster", l.cluster()}, {"--name", name}, {"--keyring", value("KEYRING")}, {"--timeout", timeout}} {
		if f[1] != "" {
			flags = append(flags, f...)
		}
	}
	return flags
}

// argument matches the name of an argument in a cephCommand.
var argument = regexp.MustCompile(`[A-Z][A-Z_]+`)

var errNoPool = errors.New("the pool is missing: add -p POOL")

// expand substitutes the given arguments into a cephCommand.zeph template. It returns the words, the flags, and the
// names of the arguments that it used.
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

// joinFlags combines words and flags into a command line. Words that look like flags are placed after "--".
func joinFlags(words, flags []string) []string {
	at := slices.IndexFunc(words, func(word string) bool { return len(word) > 1 && word[0] == '-' })
	if at < 0 {
		return slices.Concat(words, flags)
	}
	return slices.Concat(words[:at], flags, []string{"--"}, words[at:])
}

// here converts an argument's value to the form that Zeph expects.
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

// ZephWords translates a ceph command whose Zeph equivalent needs no flags. It returns any other words unchanged.
func ZephWords(words []string) []string {
	if c, given, _ := (&cephLine{words: words}).find(cephCommands); c != nil && c.zeph != "" {
		if ours, flags, _, err := expand(c.zeph, given); err == nil && len(flags) == 0 {
			return ours
		}
	}
	return words
}
