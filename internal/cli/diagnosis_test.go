package cli

import (
	"strings"
	"testing"
	"time"
)

func killAt(at string, osd int) any { return map[string]any{"at": at, "do": "kill", "osd": osd} }

// says runs a command, which must print each of the texts.
func (c simulated) says(t *testing.T, line string, texts ...string) {
	t.Helper()
	_, said := c.run(t, line)
	for _, text := range texts {
		if !strings.Contains(said, text) {
			t.Errorf("%s does not say %q:\n%s", line, text, said)
		}
	}
}

// The names of pools and hosts change nothing in the verdict and the advice but themselves.
func TestNamesChangeNoAdvice(t *testing.T) {
	t.Parallel()
	diagnose := func(name string) (lines []string) {
		host := strings.ReplaceAll(name, ";", "_") // CRUSH allows no semicolon
		script := healthScript{About: "names", Steps: []any{killAt("10s", 0)}, Run: []string{
			"zeph pool create " + name + " --size 4 --pg-num 1", "zeph crush move osd.0 host=" + host + " root=default",
		}}
		c := script.start(t)
		for _, at := range []time.Duration{8 * time.Second, 25 * time.Second} {
			c.Advance(at)
			_, said := c.run(t, "zeph status")
			verdict := strings.Split(said, "\n")
			headline, _, _ := strings.Cut(verdict[0], ":")
			data, _, _ := strings.Cut(verdict[1], ":")
			lines = append(lines, headline, data, verdict[3])
			for _, check := range c.health(t).Checks {
				lines = append(lines, check.Next...)
			}
		}
		return lines
	}
	plain := strings.Join(diagnose("NAME"), "\n")
	for _, name := range []string{"corrupt", "timeout", "Safe", "wait", "a;b"} {
		got := strings.NewReplacer("'a;b'", name, "a_b", name).Replace(strings.Join(diagnose(name), "\n"))
		if want := strings.ReplaceAll(plain, "NAME", name); got != want {
			t.Errorf("with the name %s:\n%s\nwant:\n%s", name, got, want)
		}
	}
}

func TestLossIsRecorded(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"replace 0 --force", "destroy 0 --force", "purge 0 --force", "lost 0"} {
		script := healthScript{About: "loss", Run: []string{"zeph pool create single --size 1 --pg-num 8"},
			Steps: []any{killAt("5s", 0)}}
		c := script.start(t)
		c.Advance(15 * time.Second)
		c.says(t, "zeph osd "+command+" --yes", "data may be lost in", "of pool single (2.")
		c.says(t, "zeph log", "of pool single (2.")
	}
}

func TestAbandonedJoinBlocksNoRestart(t *testing.T) {
	t.Parallel()
	c := (&healthScript{About: "learner", Learner: "d"}).start(t)
	c.Advance(10 * time.Second)
	c.says(t, "zeph mon ok-to-stop a", "yes: mon.a may stop")
}

func TestStatusNamesDeadOSDUnderNoDown(t *testing.T) {
	t.Parallel()
	script := healthScript{About: "nodown", Run: []string{"zeph flag set nodown"}, Steps: []any{killAt("3s", 1)}}
	c := script.start(t)
	c.Advance(12 * time.Second)
	c.says(t, "zeph status", "osd.1 is marked up, but other OSDs cannot reach it", "zeph flag unset nodown")
}
