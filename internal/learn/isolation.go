package learn

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"zeph/internal/run/sandbox"
)

// boxLimits apply to a program together with its children. They leave room for a compiler, and for the limits of one
// process in program.go, which zeph learn check has too.
var boxLimits = sandbox.Limits{Memory: 4 << 30, Tasks: 1024, Disk: 1 << 30}

// RunsPrograms reports whether checking an answer can run the student's code.
func (l *Lab) RunsPrograms() bool {
	if l.definition != nil {
		return l.definition().Policy
	}
	return !slices.Contains([]int{1, 2, 3, 5, 6, 7}, l.Number) // so that a new lab is isolated
}

// Isolation checks answers in a sandbox. It is safe for concurrent use.
type Isolation struct {
	*sandbox.Sandbox

	mu      sync.Mutex
	tried   map[string]error // the outcome of starting each language in a box
	goCache string           // the warm cache; "" until an answer needs it
	ownsIt  bool             // whether goCache is temporary
}

// Isolate prepares a sandbox. Its programs can read the trees in readable, and are shown to be unable to read those in
// private. The caller must call Close.
func Isolate(ctx context.Context, readable, private []string) (*Isolation, error) {
	s, err := sandbox.New(ctx, sandbox.Config{Limits: boxLimits, Readable: readable, Private: private})
	if err != nil {
		return nil, err
	}
	return &Isolation{Sandbox: s, tried: make(map[string]error)}, nil
}

// Close frees the sandbox, once all checks have returned.
func (s *Isolation) Close() {
	s.Sandbox.Close()
	if s.ownsIt {
		_ = os.RemoveAll(s.goCache)
	}
}

// Check is like Answer.Check, but runs the answer's programs in a box of their own.
func (s *Isolation) Check(ctx context.Context, a *Answer, o Options) (*Grade, error) {
	box, err := s.NewBox()
	if err != nil {
		return nil, err
	}
	boxed := *a
	boxed.box = box
	var grade *Grade
	if err = s.provide(ctx, &boxed); err == nil {
		grade, err = boxed.Check(ctx, o)
	}
	switch boxErr := box.Close(); {
	case errors.As(boxErr, new(*sandbox.LimitError)):
		return nil, &Problem{Text: boxErr.Error()}
	case boxErr == sandbox.ErrDisturbed && grade != nil && grade.Passed():
	case boxErr != nil:
		return nil, boxErr
	}
	return grade, err
}

// provide makes sure that the languages that an answer names work in its box. Otherwise, a fault of the machine would
// look like a program that crashes.
func (s *Isolation) provide(ctx context.Context, a *Answer) error {
	var words []string
	hasGo := false
	for name, text := range a.files {
		hasGo = hasGo || path.Ext(name) == ".go"
		if slices.Contains([]string{".txt", ".yaml", ".yml", ".sh"}, path.Ext(name)) {
			words = append(words, wordsOf(text)...)
		}
	}
	for _, name := range sandbox.Languages {
		if _, err := exec.LookPath(name); err == nil && slices.Contains(words, name) {
			if err := s.try(ctx, name); err != nil {
				return err
			}
		}
	}
	if _, err := exec.LookPath("go"); err != nil || !hasGo {
		return nil
	}
	warm, err := s.warmGoCache(ctx)
	if err != nil {
		return err
	}
	return os.CopyFS(goCacheOf(a.box), os.DirFS(warm))
}

// try returns an error if a language's command does not start in a box.
func (s *Isolation) try(ctx context.Context, name string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err, ok := s.tried[name]; ok {
		return err
	}
	box, err := s.NewBox()
	if err != nil {
		return err
	}
	option := "--version"
	if name == "go" {
		option = "version"
	} else if name == "java" || name == "javac" {
		option = "-version"
	}
	out, err := box.Command(ctx, "sh", "-c", name+" "+option).CombinedOutput()
	if err := errors.Join(box.Close(), ctx.Err()); err != nil {
		return err
	}
	if err != nil {
		err = fmt.Errorf("%s does not start in the sandbox: %s. %s", name, lastLines(string(out), 2), allowAdvice)
	}
	s.tried[name] = err
	return err
}

const allowAdvice = "If it needs files outside its installation, name their directory with --allow-read"

// warmPackages are compiled once for all answers in Go, with their dependencies. An answer can import any other.
var warmPackages = strings.Fields(`bufio cmp container/heap crypto/md5 crypto/sha1 crypto/sha256 encoding/binary encoding/json
	fmt hash/crc32 hash/fnv log maps math/rand slices sort`)

// goCacheName is the directory of the warm cache, in the user's cache directory.
const goCacheName = "zeph/grading-go-build"

func goCacheOf(box *sandbox.Box) string { return filepath.Join(box.Home(), "go-build") }

// warmGoCache returns a build cache that holds only the standard library. No answer can write to it, so it is kept for
// later runs. The go command removes its unused entries.
func (s *Isolation) warmGoCache(ctx context.Context) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.goCache != "" {
		return s.goCache, nil
	}
	temp, err := os.MkdirTemp("", "zeph-learn-")
	if err != nil {
		return "", err
	}
	cache, err := os.UserCacheDir()
	cache = filepath.Join(cache, goCacheName)
	if err != nil || os.MkdirAll(cache, 0o700) != nil {
		cache = temp
	}
	// With -e, a release of Go that does not have one of the packages still compiles the others.
	cmd := exec.CommandContext(ctx, "go", append([]string{"list", "-e", "-export", "-deps"}, warmPackages...)...)
	cmd.Dir, cmd.Env = temp, append(s.Env(), "GOCACHE="+cache, "GOPATH="+filepath.Join(temp, "go"), "TMPDIR="+temp)
	out, err := cmd.CombinedOutput()
	if err != nil || cache != temp {
		_ = os.RemoveAll(temp)
	}
	if err != nil {
		return "", fmt.Errorf("compile Go's standard library: %w: %s", err, lastLines(string(out), 2))
	}
	s.goCache, s.ownsIt = cache, cache == temp
	return cache, nil
}

// tempDir returns the directory in which the copies of the answer are created, or "" for the default.
func (a *Answer) tempDir() string {
	if a.box == nil {
		return ""
	}
	return a.box.Dir()
}

var (
	// offline matches what build tools print without a network, for systems on which a box cannot see the attempt.
	offline = regexp.MustCompile(`(?i)dial (tcp|udp)|could(n't| not) resolve host|name resolution|nodename nor servname|ENOTFOUND|UnknownHost`)
	// unreadableTool matches what a shell prints for a command in $PATH that is a link out of the readable trees.
	unreadableTool = regexp.MustCompile(`(?m)^sh: (?:\w+: )*([^/\s:]+): Permission denied$`)
	// sharedTemp matches a file directly in a shared temporary directory, or the semaphores that Python keeps there.
	sharedTemp = regexp.MustCompile(`(?m)[ '"](/tmp|/var/tmp|/dev/shm)/[\w.-]+([ '":]|$)|SemLock`)
	forbidden  = regexp.MustCompile(`(?i)permission denied|operation not permitted`)
	// missingModule matches Python's error for an import, and captures the top-level package.
	missingModule = regexp.MustCompile(`No module named '(\w+)`)
)

// blame returns the error for a program that has failed, given the text for the student and the program's standard
// error. It is not a *Problem if the sandbox has denied the program something that zeph learn check provides.
func (p *program) blame(text, stderr string) error {
	box := p.answer.box
	if box == nil {
		return p.problemf("%s", text)
	}
	builds := p.isBuild || slices.Contains([]string{"go", "cargo"}, p.words[0]) // as in "go run ."
	if builds && (box.TriedNetwork() || offline.MatchString(stderr)) {
		return fmt.Errorf("the build needs the network, which answers cannot use. Add its dependencies to the answer, "+
			"as go mod vendor does, or read the answer and grade it with --no-sandbox. %s", lastLines(stderr, 2))
	}
	if err := p.withheld(stderr); err != nil {
		return err
	}
	if forbidden.MatchString(stderr) {
		text += "\n    While it is graded, a program can use only its own directory, $HOME and $TMPDIR."
	}
	return p.problemf("%s", text)
}

// withheld returns an error if the standard error of a failed program shows that the sandbox has denied it a file. The
// answer may be right, so it must not get 0 points.
func (p *program) withheld(stderr string) error {
	box := p.answer.box
	if box == nil {
		return nil
	}
	if match := unreadableTool.FindStringSubmatch(stderr); match != nil {
		if _, err := exec.LookPath(match[1]); err == nil {
			return fmt.Errorf("%s does not start in the sandbox. %s", match[1], allowAdvice)
		}
	}
	if forbidden.MatchString(stderr) && sharedTemp.MatchString(stderr) {
		return fmt.Errorf("the program needs /tmp or /dev/shm, which answers cannot use. Change it to use $TMPDIR, "+
			"or read the answer and grade it with --no-sandbox. %s", lastLines(stderr, 2))
	}
	paths := wantedPaths(stderr)
	if i := slices.IndexFunc(paths, box.Withholds); i >= 0 {
		return fmt.Errorf("the program needs %q, which answers cannot read. If that belongs to a language or a library, "+
			"name its directory with --allow-read. Otherwise, read the answer", paths[i])
	}
	return nil
}

// wantedPaths returns the paths that a failed program may have been unable to read, given its standard error.
func wantedPaths(stderr string) (paths []string) {
	for line := range strings.Lines(lastLines(stderr, 50)) {
		if forbidden.MatchString(line) {
			paths = append(paths, strings.FieldsFunc(line, func(r rune) bool { return strings.ContainsRune(" \t\n'\":,()", r) })...)
		}
	}
	if match := missingModule.FindStringSubmatch(stderr); match != nil { // Python skips a directory that it cannot list
		for _, dir := range filepath.SplitList(os.Getenv("PYTHONPATH")) {
			paths = append(paths, filepath.Join(dir, match[1]), filepath.Join(dir, match[1]+".py"))
		}
	}
	return paths
}
