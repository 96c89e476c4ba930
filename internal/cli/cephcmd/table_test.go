package cephcmd

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// sample returns words that match a cephCommand pattern, with one word per argument. Optional parts are included only
// if full is set.
func sample(pattern string, full bool) []string {
	values := map[string]string{
		"PG": "1.0", "OSD": "osd.0", "MON": "a", "UUID": "0b2ad5f0-9a3e-4d0c-8a55-1e0f6d5d6c10", "FLAG": "noout", "KEY": "size", "VALUE": "2",
		"POOL_ID": "1", "PG_NUM": "8", "PGP_NUM": "8", "SECONDS": "1", "LINES": "3", "EPOCH": "1", "COUNT": "1000", "BYTES": "1G", "ITEM": "osd.0", "WEIGHT": "1",
		"PLACE": "host=host0", "ENTITY": "client.app", "DAEMON": "osd.0", "SETTING": "osd_max_backfills", "POOL": "demo", "AGAIN": "demo", "STATE": "down",
		"RULE": "replicated_rule", "ROOT": "default", "TYPE": "host", "CLASS": "ssd", "LEVEL": "warn", "CAPS": "mon", "FILE": "-",
	}
	var words []string
	for part := range strings.FieldsSeq(pattern) {
		if part[0] == '[' && !full {
			continue
		}
		part = strings.TrimSuffix(strings.Trim(part, "[]"), "...")
		if value := values[part]; value != "" {
			words = append(words, value)
		} else {
			first, _, _ := strings.Cut(part, "|")
			words = append(words, strings.ToLower(first))
		}
	}
	return words
}

// CheckTables checks that each table entry matches the command lines it describes, and that its zeph command exists and
// accepts the arguments. root returns zeph's command tree.
func CheckTables(t *testing.T, root func() *cobra.Command) {
	for name, table := range map[string][]cephCommand{"ceph": cephCommands, "rados": radosCommands} {
		for i := range table {
			for _, full := range []bool{false, true} {
				row := &table[i]
				l := &cephLine{words: sample(row.ceph, full), given: map[string][]string{"POOL": {"demo"}}}
				c, given, err := l.find(table)
				if name := row.dropsArgument(); name != "" {
					t.Errorf("%s: neither the zeph command nor the answer takes %s", row.ceph, name)
				}
				switch {
				case c != row:
					t.Errorf("%s %s: another row is used: %v", name, row.ceph, c)
				case row.not != "" && (err == nil || row.zeph != ""):
					t.Errorf("%s %s: refused, but there is a command", name, row.ceph)
				case row.not == "" && row.zeph != "" && row.zeph != asTyped:
					words, flags, _, err := expand(row.zeph, given)
					if args := joinFlags(words, flags); err != nil || !strings.HasSuffix(row.ceph, "TEXT...") && !accepts(root(), args) {
						t.Errorf("%s %s: zeph %s does not accept that: %v", name, row.ceph, strings.Join(args, " "), err)
					}
				}
			}
		}
	}
}

// dropsArgument returns the name of an argument in the command's pattern that is ignored for some output format, or ""
// if every argument is used.
func (c *cephCommand) dropsArgument() string {
	if c.not != "" || cephDiffers[c.ceph] != "" || c.answer != nil && c.answer.run != nil {
		return ""
	}
	for _, name := range argument.FindAllString(c.ceph, -1) {
		for _, format := range []string{"", "json"} {
			template := c.zeph
			if c.answer.replaces(format) {
				template = c.answer.reply
			}
			// PGP_NUM is exempt: no template uses it, but translate checks that it equals PG_NUM.
			if template != asTyped && name != "PGP_NUM" && !slices.Contains(argument.FindAllString(template, -1), name) {
				return name
			}
		}
	}
	return ""
}

// TestEveryEntryHasACase checks that each table entry that runs a command has a test case in the comparison with a real
// Ceph.
func TestEveryEntryHasACase(t *testing.T) {
	t.Parallel()
	const path = "../testdata/ceph/cases.txt"
	cases, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for name, table := range map[string][]cephCommand{"ceph": cephCommands, "rados": radosCommands} {
		covered := make(map[*cephCommand]bool)
		for line := range strings.Lines(string(cases)) {
			line, _, _ = strings.Cut(line, "#")
			if words := strings.Fields(line); len(words) > 0 && words[0] == name {
				l, err := parseCeph(words[1:], name == "rados")
				if err != nil {
					t.Fatalf("%s: %v", line, err)
				}
				c, _, _ := l.find(table)
				covered[c] = true
			}
		}
		for i, c := range table {
			if c.not == "" && !covered[&table[i]] {
				t.Errorf("%s %s: add a case to %s, and run make test-ceph", name, c.ceph, path)
			}
		}
	}
}
