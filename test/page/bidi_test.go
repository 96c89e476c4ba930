package page

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
)

// firefox is a tab of Firefox, which is driven over WebDriver BiDi (https://w3c.github.io/webdriver-bidi/).
type firefox struct {
	t         *testing.T
	conn      *websocket.Conn
	tab       string // the id of its browsing context
	downloads string // the directory that it saves files to
	lastID    int
}

type object = map[string]any

// preferences turn off telemetry and updates, and save downloads to a directory without asking.
const preferences = `
user_pref("app.normandy.enabled", false);
user_pref("app.update.disabledForTesting", true);
user_pref("extensions.update.enabled", false);
user_pref("datareporting.policy.dataSubmissionEnabled", false);
user_pref("datareporting.healthreport.uploadEnabled", false);
user_pref("toolkit.telemetry.enabled", false);
user_pref("network.captive-portal-service.enabled", false);
user_pref("network.connectivity-service.enabled", false);
user_pref("browser.download.alwaysOpenPanel", false);
user_pref("browser.download.folderList", 2);
user_pref("browser.download.dir", %q);
`

// startFirefox starts the browser with a new profile. Any error that a script throws fails the test.
func startFirefox(t *testing.T, path string) *firefox {
	t.Helper()
	f := &firefox{t: t, downloads: t.TempDir()}
	profile := t.TempDir()
	if err := os.WriteFile(filepath.Join(profile, "user.js"), fmt.Appendf(nil, preferences, f.downloads), 0o644); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(path, "--headless", "--no-remote", "--profile", profile, "--remote-debugging-port=0")
	cmd.Env = append(os.Environ(), "HOME="+profile, "MOZ_CRASHREPORTER_DISABLE=1")
	messages, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM) // it then stops its other processes, which write to the profile
		_ = cmd.Wait()
	})
	if f.conn, _, err = websocket.Dial(t.Context(), socketAddress(t, messages)+"/session", nil); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.conn.CloseNow() })
	f.conn.SetReadLimit(-1) // for screenshots
	f.call("session.new", object{"capabilities": object{}}, nil)
	f.call("session.subscribe", object{"events": []string{"log.entryAdded"}}, nil)
	var tab struct{ Context string }
	f.call("browsingContext.create", object{"type": "tab"}, &tab)
	f.tab = tab.Context
	f.call("browsingContext.setViewport", object{"context": f.tab, "viewport": object{"width": 1280, "height": 800}}, nil)
	return f
}

// socketAddress returns the address that Firefox announces among its messages, and discards the later ones.
func socketAddress(t *testing.T, messages io.Reader) string {
	t.Helper()
	for lines := bufio.NewScanner(messages); lines.Scan(); {
		if found := regexp.MustCompile(`ws://\S+`).FindString(lines.Text()); found != "" {
			go io.Copy(io.Discard, messages)
			return found
		}
		t.Log(lines.Text())
	}
	t.Fatal("Firefox has exited")
	return ""
}

// call sends a command, and decodes its result unless that is nil.
func (f *firefox) call(method string, params object, result any) {
	f.t.Helper()
	ctx, cancel := context.WithTimeout(f.t.Context(), 2*patience) // a script that waits has its own limit
	defer cancel()
	f.lastID++
	err := wsjson.Write(ctx, f.conn, object{"id": f.lastID, "method": method, "params": params})
	for err == nil {
		var m struct {
			Type, Message string
			Result        json.RawMessage
			Params        struct{ Type, Text string } // of a log entry
		}
		err = wsjson.Read(ctx, f.conn, &m)
		switch {
		case m.Type == "event" && m.Params.Type == "javascript":
			f.t.Errorf("a script has thrown %s", m.Params.Text)
		case m.Type == "error":
			f.t.Fatalf("%s: %s", method, m.Message)
		case m.Type == "success" && result == nil:
			return
		case m.Type == "success":
			if err = json.Unmarshal(m.Result, result); err == nil {
				return
			}
		}
	}
	f.t.Fatalf("%s: %v", method, err)
}

func (f *firefox) open(address string) {
	f.t.Helper()
	f.call("browsingContext.navigate", object{"context": f.tab, "url": address, "wait": "complete"}, nil)
	f.wait(`document.querySelector('#verdict h1:not(.waiting)')`)
	f.wait(ownTapClock)
}

// wait waits until a JavaScript expression is true. If its value is an element, it returns a reference to it.
func (f *firefox) wait(expression string) object {
	f.t.Helper()
	script := fmt.Sprintf(`(async () => {
		for (const end = Date.now() + %d; Date.now() < end;) {
			await new Promise(requestAnimationFrame)
			const value = %s
			if (value) return value
		}
		throw new Error('the page says ' + document.body.innerText.slice(0, 400))
	})()`, patience.Milliseconds(), expression)
	var reply struct {
		Result           struct{ SharedID string }
		ExceptionDetails *struct{ Text string }
	}
	f.call("script.evaluate", object{"expression": script, "target": object{"context": f.tab}, "awaitPromise": true}, &reply)
	if reply.ExceptionDetails != nil {
		f.picture("failed")
		f.t.Fatalf("wait for %s: %s", expression, reply.ExceptionDetails.Text)
	}
	return object{"sharedId": reply.Result.SharedID}
}

// says is like tab.says.
func (f *firefox) says(selector, pattern string) {
	f.t.Helper()
	f.wait(fmt.Sprintf(`/%s/.test(document.querySelector(%q)?.innerText)`, pattern, selector))
}

// click waits until an element is in sight and enabled, and clicks it with the mouse.
func (f *firefox) click(element string) {
	f.t.Helper()
	found := f.wait(inSight(element) + " && !" + element + ".ariaDisabled && " + element)
	f.call("input.performActions", object{"context": f.tab, "actions": []object{{"type": "pointer", "id": "mouse", "actions": []object{
		{"type": "pointerMove", "x": 0, "y": 0, "origin": object{"type": "element", "element": found}},
		{"type": "pointerDown", "button": 0},
		{"type": "pointerUp", "button": 0},
	}}}}, nil)
}

// pickFile chooses a file in a file input.
func (f *firefox) pickFile(input, file string) {
	f.t.Helper()
	f.call("input.setFiles", object{"context": f.tab, "element": f.wait(input), "files": []string{file}}, nil)
}

// picture is like tab.picture.
func (f *firefox) picture(name string) {
	f.t.Helper()
	if !keepsPictures() {
		return
	}
	var png struct{ Data []byte }
	f.call("browsingContext.captureScreenshot", object{"context": f.tab}, &png)
	if err := os.WriteFile(filepath.Join(f.t.ArtifactDir(), name+".png"), png.Data, 0o644); err != nil {
		f.t.Error(err)
	}
}
