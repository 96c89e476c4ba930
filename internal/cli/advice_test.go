package cli

import (
	"bytes"
	"context"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// advised matches a zeph command mentioned in a message, from "zeph" to the next punctuation mark.
var advised = regexp.MustCompile(`(?:^|[^\w.])zeph ([a-z][^:;,?()"\n]*)`)

// advice is a zeph command that is mentioned in a user-facing message.
type advice struct {
	file, text string
	words      []string // the words after "zeph": the command, and perhaps the rest of the sentence
}

// allAdvice returns all zeph commands mentioned in the source's string literals, so that new messages are checked
// automatically.
func allAdvice(t *testing.T) []advice {
	t.Helper()
	var all []advice
	for _, dir := range []string{"../../pkg", "../../internal"} {
		err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
			if err != nil {
				return err
			}
			ast.Inspect(file, func(n ast.Node) bool {
				lit, ok := n.(*ast.BasicLit)
				if !ok || lit.Kind != token.STRING {
					return true
				}
				text, err := strconv.Unquote(lit.Value)
				if err != nil {
					t.Fatal(err)
				}
				// These strings start with "zeph" but are not commands: they are prefixes used in files, signatures and
				// key derivation.
				if text == "zeph monitor log 1" || text == "zeph ticket" || text == "zeph derived secret: " {
					return true
				}
				for _, m := range advised.FindAllStringSubmatch(text, -1) {
					all = append(all, advice{path, text, strings.Fields(strings.TrimRight(m[1], ". "))})
				}
				return true
			})
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if len(all) < 50 {
		t.Fatalf("only %d commands were found", len(all))
	}
	return all
}

// namesCommand reports whether words start with a command. The command's arguments may be missing.
func namesCommand(words []string) bool {
	for n := len(words); n > 0; n-- {
		root := Command()
		cmd, rest, err := root.Find(words[:n])
		if err != nil || cmd == root {
			continue
		}
		if len(rest) == 0 || cmd.ParseFlags(rest) == nil && (cmd.Args == nil || cmd.Args(cmd, cmd.Flags().Args()) == nil) {
			return true
		}
	}
	return false
}

// TestAdviceParses checks that the CLI can parse every command mentioned in a health check, an error or a help text.
func TestAdviceParses(t *testing.T) {
	t.Parallel()
	for _, a := range allAdvice(t) {
		if !namesCommand(a.words) {
			t.Errorf("%s: %q: there is no command \"zeph %s\"", a.file, a.text, strings.Join(a.words, " "))
		}
	}
}

// TestAdviceIsAnswered sends each command that Zeph's messages recommend to a cluster, with its placeholders filled in.
// The cluster may reject a command because of the cluster's state, but it must recognize the command and its arguments.
func TestAdviceIsAnswered(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 3)
	c.Pool("demo")
	// Some advice marks an OSD down, and some gives up its disk. A running OSD would exit if both came before its next
	// boot, so confirmed commands get one that has stopped.
	stopped := c.AddOSD()
	c.WaitHealthy()
	c.Stop(stopped)
	values := map[string]string{"OSD": "0", "PG": "1.0", "POOL": "demo", "RULE": "replicated_rule", "SIZE": "1G", "WEIGHT": "1", "NAME": "other", "%d": "0"}
	verbs := map[string]string{"osd": "0", "pg": "1.0", "pool": "demo", "mon": "a"}
	var done, answered [][]string
	for _, advice := range allAdvice(t) {
		group := advice.words[0]
		if !slices.Contains([]string{"status", "health", "df", "osd", "pg", "pool", "mon", "flag", "config", "heartbeat", "log", "audit", "whoami"}, group) {
			continue // skip commands that do not use the cluster or that need objects or files
		}
		// --watch only repeats a command, and would never return.
		words := slices.DeleteFunc(slices.Clone(advice.words), func(w string) bool { return w == "--watch" })
		for i, w := range words {
			if value, ok := values[w]; ok {
				words[i] = value
			} else if w == "%v" && words[i-1] == "upmap" {
				words[i] = values["PG"]
			} else if w == "%s" && words[i-1] == "noout" {
				words[i] = "osd.0"
			} else if strings.HasPrefix(w, "%") {
				words[i] = verbs[group]
			}
		}
		if i := slices.Index(words, "0"); i >= 0 && group == "osd" && slices.Contains(words, "--yes") {
			words[i] = strings.TrimPrefix(stopped, "osd.")
		}
		if slices.ContainsFunc(done, func(other []string) bool { return slices.Equal(other, words) }) {
			continue
		}
		done = append(done, words)
		code, said := cmdline.ExitUsage, ""
		// The words may include the rest of the sentence after the command, so try successively shorter prefixes. Stop
		// at a flag, because a flag always belongs to the command.
		for n := len(words); n > 0 && code == cmdline.ExitUsage; n-- {
			code, said = runOn(t, c, words[:n])
			if strings.HasPrefix(words[n-1], "-") {
				break
			}
		}
		hasFlag := slices.ContainsFunc(words, func(w string) bool { return strings.HasPrefix(w, "-") })
		if code == cmdline.ExitUsage && !hasFlag {
			continue // the advice omits the command's arguments; TestAdviceParses covers it
		}
		answered = append(answered, words)
		if code == cmdline.ExitUsage || strings.Contains(said, "no such command") || strings.Contains(said, "argument \"") || said == "" {
			t.Errorf("%s: %q: zeph %s: exit code %d: %s", advice.file, advice.text, strings.Join(words, " "), code, said)
		}
	}
	if len(answered) < 15 {
		t.Errorf("only %d commands were answered: %q", len(answered), answered)
	}
}

// runOn runs a command on a cluster. It returns the exit code and all output.
func runOn(t *testing.T, c *zephtest.Cluster, words []string) (code int, said string) {
	return runWith(t, c, c.Client(), words)
}

// runWith is like runOn, but sends commands to daemons through an existing client.
func runWith(t *testing.T, c *zephtest.Cluster, cl *client.Client, words []string) (code int, said string) {
	var out bytes.Buffer
	a := &app.App{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, Timeout: time.Minute,
		Connect: func(context.Context, *app.App) (app.Commander, error) {
			return shared{app.ClusterConnection{Client: cl}}, nil
		},
		Open: func(context.Context, *app.App) (*client.Client, error) { return c.Client(), nil }}
	code = runApp(t.Context(), a, words)
	return code, out.String()
}

// shared wraps a connection that several commands share, making Close a no-op.
type shared struct{ app.ClusterConnection }

func (shared) Close() error { return nil }
