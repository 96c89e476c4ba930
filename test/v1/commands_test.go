package v1

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestCommands checks that all commands and flags of release 0.1 still exist. testdata/commands.txt has one line per
// command, with a value for each flag that needs one. The test adds --help, so that the binaries parse the flags but do
// nothing else.
func TestCommands(t *testing.T) {
	begin(t)
	lines, err := os.ReadFile("testdata/commands.txt")
	must(t, err)
	for line := range strings.Lines(string(lines)) {
		words := strings.Fields(line)
		flags := slices.IndexFunc(words, func(w string) bool { return w[0] == '-' })
		if flags < 0 {
			flags = len(words)
		}
		name := strings.Join(words[:flags], " ")
		out, err := exec.Command(filepath.Join(string(current.programs(t)), words[0]), slices.Insert(words, flags, "--help")[1:]...).CombinedOutput()
		if err != nil || !strings.Contains(string(out), "Usage:\n  "+name) {
			t.Errorf("%s: %v: %s", strings.TrimSpace(line), err, strings.SplitN(string(out), "\n", 2)[0])
		}
	}
}

// TestCommandTrees checks that the current binaries accept every command and flag in the help texts of the previous
// release, apart from the flags whose removal the changelog announces.
func TestCommandTrees(t *testing.T) { forPrevious(t, testCommandTree) }

func testCommandTree(t *testing.T, r release) {
	binaries := func(r release) []string {
		p := r.programs(t)
		return []string{p.zeph(), p.daemons().Mon, p.daemons().OSD, r.gateway(t)}
	}
	for i, program := range binaries(current) {
		released := make(map[string][]string)
		collectFlags(t, binaries(r)[i], nil, released)
		if flags := slices.Concat(slices.Collect(maps.Values(released))...); len(flags) < 2*len(released) || len(released) < 5 {
			t.Errorf("%s: the help texts were not understood: %v", program, released)
		}
		t.Logf("%s: %d commands", filepath.Base(program), len(released))
		global := flagsIn(helpOf(t, program, nil)) // zeph lists these only once
		for _, name := range slices.Sorted(maps.Keys(released)) {
			help := helpOf(t, program, strings.Fields(name))
			if name != "" && !regexp.MustCompile(`Usage:\n  \S+ `+name+`\s`).MatchString(help) {
				t.Errorf("%s %s: removed", filepath.Base(program), name)
			}
			now := flagsIn(help)
			if strings.Contains(help, "Global flags include") {
				now = append(now, global...)
			}
			for _, flag := range released[name] {
				if !slices.Contains(now, flag) && !takesUnlisted(program, name, flag) && !isBreakAnnounced(t, flag) {
					t.Errorf("%s %s: %s was removed", filepath.Base(program), name, flag)
				}
			}
		}
	}
}

// takesUnlisted reports whether a command parses a flag that its help leaves out. The command does not run: it either
// prints its help, or asks for the flag's value.
func takesUnlisted(program, name, flag string) bool {
	out, err := exec.Command(program, append(strings.Fields(name), "--help", flag)...).CombinedOutput()
	isParsed := err == nil || strings.Contains(string(out), "flag needs an argument")
	return filepath.Base(program) == "zeph" && isParsed // the daemons stop parsing at --help
}

// helpOf returns the help text of a subcommand.
func helpOf(t *testing.T, program string, path []string) string {
	t.Helper()
	args := append(slices.Clone(path), "--help")
	if len(path) == 0 && filepath.Base(program) == "zeph" { // its --help lists only the common commands
		args = []string{"help", "all"}
	}
	return string(run(t, exec.Command(program, args...)))
}

var (
	flagLine    = regexp.MustCompile(`(?m)^  (?:(-\w), |    )(--[\w-]+)`)
	commandList = regexp.MustCompile(`(?m)^(.+):\n((?:  [a-z][\w-]* +[A-Z].*\n)+)`)
)

// flagsIn returns the long and short flags that a help text lists.
func flagsIn(help string) (flags []string) {
	_, help, _ = strings.Cut(help, "\nFlags:\n")
	for _, m := range flagLine.FindAllStringSubmatch(help, -1) {
		flags = append(flags, strings.Fields(m[1]+" "+m[2])...)
	}
	return flags
}

// collectFlags adds a command and its subcommands to commands, with their flags.
func collectFlags(t *testing.T, program string, path []string, commands map[string][]string) {
	t.Helper()
	name, help := strings.Join(path, " "), helpOf(t, program, path)
	commands[name] = slices.Compact(slices.Sorted(slices.Values(append(commands[name], flagsIn(help)...))))
	_, help, _ = strings.Cut(help, "Usage:\n")
	for _, list := range commandList.FindAllStringSubmatch(help, -1) {
		if len(path) > 0 && !strings.Contains(list[1], "Commands") || list[1] == "Examples" {
			continue
		}
		for line := range strings.Lines(list[2]) {
			collectFlags(t, program, append(slices.Clone(path), strings.Fields(line)[0]), commands)
		}
	}
}
