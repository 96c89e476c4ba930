package health

import (
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"zeph/pkg/status"
)

var commandStart = regexp.MustCompile(`(^|: |run |see )(zeph|zeph-\w+|docker|kubectl|systemctl) `)

// checkCommands fails unless a check has exactly the commands in its text as values.
func checkCommands(t *testing.T, c *status.Check) {
	t.Helper()
	prose := slices.Clone(c.Next)
	for _, command := range c.Commands {
		if !strings.Contains(prose[command.Step], command.Text) {
			t.Errorf("%s: the command %q is not in %q", c.Code, command.Text, c.Next[command.Step])
		}
		if strings.ContainsAny(command.Text, ";,(") {
			t.Errorf("%s: the command %q runs on into the sentence", c.Code, command.Text)
		}
		prose[command.Step] = strings.Replace(prose[command.Step], command.Text, "", 1)
	}
	for step, text := range prose {
		if commandStart.MatchString(text) || strings.Contains(text, "%!") {
			t.Errorf("%s: a command in %q is malformed, or is not passed as a value", c.Code, c.Next[step])
		}
	}
}

// A shell must pass each name to the advised command as one argument.
func TestCommandsNameTheObject(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"model:v2", "a b  or c", `it's "x"`, "café", "PG", "100%d", "a; b: zeph rm c", "a\tb"} {
		c := (&check{Next: userObject{pool: "demo", namespace: "my ns", name: name}.advice()}).report()
		command := c.Commands[len(c.Commands)-1].Text
		out, err := exec.Command("bash", "-c", `zeph() { printf '<%s>' "$@"; }; `+command).Output()
		if want := "<rm><demo/" + name + "><-n><my ns>"; err != nil || string(out) != want {
			t.Errorf("%s: got %q, %v; want %q", command, out, err, want)
		}
	}
}
