package manual

import (
	"bufio"
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"zeph/internal/idp"
	"zeph/internal/programs"
	"zeph/internal/testenv"
)

// shBlock matches a fenced sh code block, which may be indented inside a Markdown list.
var shBlock = regexp.MustCompile("(?ms)^ *```sh\n(.*?)^ *```")

// TestSecurityCommands runs the security page's command blocks in order against a real cluster, which the page's first
// command starts. A local identity provider issues the tokens that come from Okta and AWS in the page's examples.
func TestSecurityCommands(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "runs several labs")
	buildZeph(t)
	for _, name := range []string{"mon", "osd"} {
		if err := programs.Put(name, filepath.Join(bin, "zeph-"+name)); err != nil {
			t.Fatal(err)
		}
	}
	home := t.TempDir()
	lab := filepath.Join(home, "zeph", "lab")
	env := append(os.Environ(), "PATH="+bin+string(os.PathListSeparator)+os.Getenv("PATH"), "HOME="+home, "XDG_STATE_HOME="+home, "XDG_RUNTIME_DIR="+home,
		"ZEPH_CLUSTER="+filepath.Join(lab, "zeph.yaml"), "ZEPH_KEYRING=") // so no command uses the cluster file that new-cluster writes
	provider := idp.Start(t)
	sh := func(ctx context.Context, script string) (string, error) {
		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		cmd := exec.CommandContext(ctx, "sh", "-ec", script)
		cmd.Dir, cmd.Env = home, env
		r, w := io.Pipe()
		cmd.Stdout, cmd.Stderr = w, w
		go func() { w.CloseWithError(cmd.Run()) }()
		var out strings.Builder
		lines := bufio.NewReader(r)
		for {
			line, err := lines.ReadString('\n')
			out.WriteString(line)
			if _, code, ok := strings.Cut(line, " and confirm the code "); ok {
				provider.Agree(strings.TrimSpace(code), "alice")
			}
			if err == io.EOF {
				err = nil
			} else if err == nil {
				continue
			}
			return out.String(), err
		}
	}
	t.Cleanup(func() {
		if out, err := sh(context.Background(), "zeph lab down --rm"); err != nil {
			t.Errorf("%v: %s", err, out)
		}
	})
	example := strings.NewReplacer("/var/lib/zeph/", lab+"/",
		"https://example.okta.com/oauth2/default", provider.Okta.URL, "0oa1zeph", provider.Okta.Audience,
		"https://ID.tokens.sts.global.api.aws", provider.AWS.URL)
	if err := os.WriteFile(filepath.Join(bin, "aws"), []byte("#!/bin/sh\necho "+provider.AWSToken("backup", "zeph")+"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	blocks := matches(shBlock, documents(t)["docs/operate/secure.md"])
	if len(blocks) < 10 {
		t.Fatalf("only %d blocks", len(blocks))
	}
	for _, block := range blocks {
		block = example.Replace(block)
		if out, err := sh(t.Context(), block); err != nil {
			t.Fatalf("%v\n%s\n%s", err, block, out)
		}
	}
}
