package page

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"zeph/internal/test/testenv"
)

// TestFirefox takes one path through a lab's web UI and the static site in a second browser.
func TestFirefox(t *testing.T) {
	testenv.Long(t, "starts a second browser")
	path := testenv.Program(t, "firefox-esr", "firefox-esr")
	if os.Getenv("ZEPH_NO_UPLINK") == "" {
		repeatWithoutUplink(t)
		return
	}
	t.Run("lab", func(t *testing.T) {
		l := startLab(t)
		f := startFirefox(t, path)
		f.open(l.link())
		f.storeAndDownload(9 << 20) // several chunks
		f.killAndStart()
		f.click(first("#raft"))
		f.says(".raft-steps", "is the leader of term")
		f.picture("raft")
	})
	t.Run("static site", func(t *testing.T) {
		site := serveStaticSite(t)
		f := startFirefox(t, path)
		f.open(site.URL)
		f.takeFirstLesson()
		f.click(button(".pg-story", "Take the controls"))
		f.storeAndDownload(300_000)
		f.killAndStart()
	})
}

// first returns a JavaScript expression for the first element that a selector matches.
func first(selector string) string { return "document.querySelector(" + quoted(selector) + ")" }

// storeAndDownload uploads a file, and compares it with the one that the browser saves.
func (f *firefox) storeAndDownload(size int) {
	const name = "holiday photo é.bin"
	content := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	file := filepath.Join(f.t.TempDir(), name)
	if err := os.WriteFile(file, content, 0o644); err != nil {
		f.t.Fatal(err)
	}
	f.click(first("#browse"))
	f.pickFile(first("#objects .drop input"), file)
	f.wait(first("#objects .exists") + " && " + first(".write svg") + " && " + first(".attempt"))
	f.picture("object")
	f.click(first("#objects .title .get"))
	deadline := time.Now().Add(patience)
	for now := range time.Tick(100 * time.Millisecond) {
		saved, err := os.ReadFile(filepath.Join(f.downloads, name))
		if bytes.Equal(saved, content) {
			break
		}
		if now.After(deadline) {
			f.t.Fatalf("the download has %d bytes, and differs from the upload: %v", len(saved), err)
		}
	}
	f.click(first("#browse"))
}

// killAndStart picks an OSD that the first lesson has not killed.
func (f *firefox) killAndStart() {
	f.click(first(`[data-osd="1"] .name`))
	f.click(button(".faults", "Kill"))
	f.wait(first(`[data-osd="1"].down`))
	f.says("h1", "osd.1|2 OSDs")
	f.picture("down")
	f.click(button(".faults", "Start"))
	f.wait(first(`[data-osd="1"]:not(.down, .dead)`))
}

func (f *firefox) takeFirstLesson() {
	for chapter := 1; chapter <= 8; chapter++ {
		f.says(".pg-story.waiting .pg-chapter", fmt.Sprint(chapter, " of 8"))
		f.picture(fmt.Sprint("chapter-", chapter))
		f.click(first(".options button, #story-continue"))
	}
	f.wait(first(".pg-story.closing") + " && " + first(".marks .done"))
}
