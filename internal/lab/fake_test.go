package lab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// TestMain also lets the test binary act as a fake daemon: the lab starts the binary with a daemon's flags.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == s3Program {
		os.Exit(fakeS3())
	}
	if len(os.Args) > 1 && (os.Args[1] == "mkfs" || os.Args[1] == "run") {
		if err := fakeDaemon(os.Args[1], os.Args[2:]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	if len(os.Args) == 2 && os.Args[1] == "init" {
		os.Exit(fakeInit())
	}
	dir, err := os.MkdirTemp("", "zeph-lab-test")
	if err != nil {
		panic(err)
	}
	os.Setenv("XDG_RUNTIME_DIR", dir) // isolate the tests from the user's lab registries
	os.Setenv("XDG_STATE_HOME", dir)
	os.Setenv("GORACE", "atexit_sleep_ms=0") // by default, a binary built with -race takes a second to exit
	code := m.Run()
	os.RemoveAll(dir)
	os.Exit(code)
}

// fakeInit runs the test binary as either an init process or that process's child. The child waits for SIGTERM.
func fakeInit() int {
	if os.Getenv("ZEPH_TEST_CHILD") == "" {
		os.Setenv("ZEPH_TEST_CHILD", "yes")
		code, err := RunAsInit()
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
		}
		return code
	}
	term := make(chan os.Signal, 1)
	signal.Notify(term, syscall.SIGTERM)
	fmt.Println("ready")
	<-term
	return 7
}

// fakeDaemon accepts a daemon's flags and does nothing but listen.
func fakeDaemon(verb string, args []string) error {
	flags := make(map[string]string)
	var listen []string
	for i := 0; i+1 < len(args); i += 2 {
		flags[args[i]] = args[i+1]
		if args[i] == "--listen" {
			listen = append(listen, args[i+1])
		}
	}
	name := "mon." + flags["--name"]
	if id := flags["--id"]; id != "" {
		name = "osd." + id
	}
	made := filepath.Join(flags["--data"], map[bool]string{true: "super", false: "monitor"}[flags["--id"] != ""])
	if verb == "mkfs" {
		err := os.WriteFile(filepath.Join(flags["--data"], "kv.db"), nil, 0o644)
		for n, _ := strconv.Atoi(flags["--together"]); err == nil; time.Sleep(time.Millisecond) {
			// Block until mkfs has started for n OSDs, which shows that they are created concurrently.
			if begun, _ := filepath.Glob(filepath.Join(flags["--data"], "..", "osd.*", "kv.db")); len(begun) >= n {
				break
			}
		}
		return errors.Join(err, os.WriteFile(made, nil, 0o644))
	}
	if _, err := os.Stat(made); err != nil {
		return err
	}
	for _, l := range listen {
		n, err := strconv.Atoi(l[strings.LastIndexByte(l, '/')+1:])
		if err != nil {
			return err
		}
		if _, err := net.FileListener(os.NewFile(uintptr(n), l)); err != nil {
			return fmt.Errorf("%s: %w", l, err)
		}
	}
	if flags["--trouble"] == name {
		return fmt.Errorf("the disk of %s is on fire", name)
	}
	term := make(chan os.Signal, 1)
	signal.Notify(term, syscall.SIGTERM, syscall.SIGUSR1)
	if flags["--silent"] != name {
		fmt.Printf("ready %s\n", name)
	}
	for sig := range term {
		if sig == syscall.SIGUSR1 { // write in the background and keep running
			go commit(filepath.Join(flags["--data"], "kv.db"))
			continue
		}
		if flags["--stubborn"] != name {
			break
		}
	}
	return nil
}

// commit syncs a file to disk.
func commit(path string) {
	if f, err := os.OpenFile(path, os.O_RDWR, 0); err == nil {
		_ = f.Sync()
		f.Close()
	}
}

// fakeMons replies to commands as monitors would.
type fakeMons struct {
	mu        sync.Mutex
	commands  []string
	unhealthy bool
	check     string // health check code to report if unhealthy is set; default OSD_DOWN
	osds      string // reply to osd ls
	status    string // reply to status, overriding the default
	onStatus  func()
}

func (f *fakeMons) MonCommand(_ context.Context, name string, args map[string]string) ([]byte, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if name == "osd ls" {
		return []byte(cmp.Or(f.osds, `{"osds":[]}`)), nil
	}
	if name != "status" {
		var words []string
		for k, v := range args {
			words = append(words, k+"="+v)
		}
		slices.Sort(words)
		f.commands = append(f.commands, name+" "+strings.Join(words, " "))
		return nil, nil
	}
	if f.onStatus != nil {
		f.onStatus()
	}
	if f.status != "" {
		return []byte(f.status), nil
	}
	if f.unhealthy {
		check := cmp.Or(f.check, "OSD_DOWN")
		return fmt.Appendf(nil, `{"mons":{"leader":"b","term":2},"known":true,"pgs":{"total":64},"health":{"status":"HEALTH_WARN","checks":[{"code":%q,"summary":"1 osd down"}]}}`, check), nil
	}
	return []byte(`{"mons":{"leader":"b","term":2},"health":{"status":"HEALTH_OK"},"known":true,"pgs":{"total":64}}`), nil
}

func (f *fakeMons) Close() error { return nil }

// options returns options for a lab with fake daemons and monitors.
func (f *fakeMons) options(t *testing.T, dir string) Options {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return Options{
		Dir: dir, Bin: Binaries{Mon: self, OSD: self},
		connect: func(context.Context, *Lab) (commander, error) { return f, nil },
	}
}
