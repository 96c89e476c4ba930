package cli

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestEveryCommandHasGroup checks that zeph help all lists every command exactly once, in the order of commandGroups.
func TestEveryCommandHasGroup(t *testing.T) {
	t.Parallel()
	var grouped []string
	for _, group := range commandGroups {
		grouped = append(grouped, strings.Fields(group.commands)...)
	}
	root := Command()
	root.InitDefaultHelpCmd()
	for _, cmd := range root.Commands() {
		if !slices.Contains(grouped, cmd.Name()) {
			t.Errorf("zeph %s is missing from commandGroups in help.go", cmd.Name())
		}
	}
	if len(grouped) > len(root.Commands()) {
		t.Errorf("commandGroups lists a command twice, or one that does not exist: %v", grouped)
	}

	help, _, _ := zeph("help", "all")
	_, list, _ := strings.Cut(help, "\nObjects:\n")
	var listed []string
	for _, m := range regexp.MustCompile(`(?m)^  ([a-z]\S*) +[A-Z]`).FindAllStringSubmatch(list, -1) {
		listed = append(listed, m[1])
	}
	if !slices.Equal(listed, grouped) {
		t.Errorf("zeph help all lists\n%v, expected\n%v", listed, grouped)
	}
}

func TestFirstScreen(t *testing.T) {
	t.Parallel()
	help, _, _ := zeph("--help")
	if n := strings.Count(help, "\n"); n > 36 || !strings.Contains(help, "zeph help all") {
		t.Errorf("zeph --help has %d lines:\n%s", n, help)
	}
	if got, _, _ := zeph("help", "osd", "tree"); !strings.Contains(got, "zeph osd tree") {
		t.Errorf("zeph help osd tree:\n%s", got)
	}
	run, _, _ := zeph("sim", "run", "--help")
	if i := strings.Index(run, "zeph sim run --seed 1"); i < 0 || strings.Count(run[:i], "\n") > 8 {
		t.Errorf("zeph sim run --help does not start with examples:\n%s", run)
	}
}

func TestHelpLeavesOutOnlyGlobalFlags(t *testing.T) {
	t.Parallel()
	help, _, _ := zeph("lab", "down", "--help")
	if !strings.Contains(help, "      --dir ") || strings.Contains(help, "--keyring") || !strings.Contains(help, globalFlags) {
		t.Errorf("zeph lab down --help:\n%s", help)
	}
}

func TestDeveloperVerbsAreListedApart(t *testing.T) {
	t.Parallel()
	for _, path := range developerVerbs {
		group, verb, _ := strings.Cut(path, " ")
		help, _, _ := zeph(group, "--help")
		forUsers, forDevelopers, _ := strings.Cut(help, "Developers:")
		if line := "\n  " + verb + " "; strings.Contains(forUsers, line) || !strings.Contains(forDevelopers, line) {
			t.Errorf("zeph %s --help does not list %s apart:\n%s", group, verb, help)
		}
	}
}

func TestS3HasItsOwnHelp(t *testing.T) {
	t.Parallel()
	help, _, _ := zeph("s3", "--racks", "1", "--help")
	_, help, _ = strings.Cut(help, "Examples:")
	if !strings.Contains(help, "zeph s3 --mons 1 --osds 1") || strings.Contains(help, "--racks") || strings.Contains(help, "lab up --") {
		t.Errorf("zeph s3 --help:\n%s", help)
	}
}
