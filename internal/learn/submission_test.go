package learn

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"

	"zeph/internal/test/testenv"
)

// tree holds files by their paths.
type tree = map[string][]byte

// answerIn returns a small answer to a lab, with a prefix on its paths.
func answerIn(prefix string, lab int) tree {
	return tree{prefix + osdFile: fmt.Appendf(nil, "lab: %d\nrun: python3 osd.py\n", lab), prefix + "osd.py": []byte("mine")}
}

func merged(trees ...tree) tree {
	all := tree{}
	for _, t := range trees {
		maps.Copy(all, t)
	}
	return all
}

func zipped(t testing.TB, files tree) []byte {
	var packed bytes.Buffer
	if err := writeZip(&packed, files); err != nil {
		t.Fatal(err)
	}
	return packed.Bytes()
}

// environment returns a virtual environment that is too large to be part of an answer.
func environment(prefix string) tree {
	files := tree{prefix + "pyvenv.cfg": nil}
	for i := range maxFiles + 1 {
		files[fmt.Sprint(prefix, "lib/", i, ".py")] = nil
	}
	return files
}

// TestSubmissions reads each layout both as a zip file and, if it can be one, as a directory.
func TestSubmissions(t *testing.T) {
	t.Parallel()
	lab, _ := Find(10)
	starter, err := lab.Starter("")
	must(t, err)
	plain := &Answer{Lab: lab, files: answerIn("", 10)}
	for name, c := range map[string]struct {
		files   tree
		problem string
		zipOnly bool
	}{
		"packed":            {files: merged(plain.files, tree{GroupFile: []byte("Ada")})},
		"nested":            {files: answerIn("Ada's lab (final)/lab10/", 10)},
		"macOS":             {files: merged(answerIn("lab10/", 10), answerIn("__MACOSX/lab10/._", 9), tree{"lab10/.DS_Store": nil})},
		"Windows":           {files: merged(answerIn("L\x94sung\\", 10), tree{"L\x94sung\\": nil}), zipOnly: true},
		"tar-like paths":    {files: answerIn("./", 10), zipOnly: true},
		"clone":             {files: merged(answerIn("lab9/", 9), answerIn("lab10/", 10), tree{".git/HEAD": nil, "old.zip": nil, "README.md": nil})},
		"environment":       {files: merged(plain.files, environment("any-name/")), zipOnly: true},
		"environment in it": {files: merged(answerIn("lab10/", 10), environment("lab10/")), zipOnly: true},
		"in an environment": {files: merged(answerIn("repo/lab10/", 10), environment("repo/")), zipOnly: true},
		"zip inside":        {files: tree{"upload/lab10-ada.ZIP": zipped(t, plain.files)}},
		"stale zip inside":  {files: merged(answerIn("a/", 10), tree{"a.zip": zipped(t, merged(plain.files, tree{"osd.py": nil}))})},
		"below the starter": {files: merged(starter, answerIn("mine/", 10))},
		"copy":              {files: merged(answerIn("a/", 10), answerIn("b/", 10))},

		"two answers":    {files: merged(answerIn("a/", 10), answerIn("b/", 10), tree{"b/osd.py": nil}), problem: "a and b are different answers"},
		"starter":        {files: starter, problem: "unchanged"},
		"lab 8":          {files: answerIn("lab10/", 8), problem: "an answer to lab 8, not to lab 10"},
		"lab 12":         {files: tree{nameFile: []byte("durability\r\n")}, problem: "an answer to lab 12, not"},
		"lab 2":          {files: tree{lostWriteFile: nil}, problem: "an answer to lab 2, not"},
		"no answer":      {files: tree{"essay.pdf": nil}, problem: "expected osd.yaml"},
		"corrupt inside": {files: tree{"a.zip": []byte("PK")}, problem: "a.zip: this is not an answer"},
		"too large":      {files: merged(plain.files, tree{"log": make([]byte, maxBytes)}), problem: "too much", zipOnly: true},
		"long name":      {files: merged(plain.files, tree{strings.Repeat("a", maxName+1): nil}), problem: "too long", zipOnly: true},
		"long path":      {files: merged(plain.files, tree{strings.Repeat("abc/", maxPath/4) + "a": nil}), problem: "too long"},
		"long entry":     {files: merged(plain.files, tree{".git/" + strings.Repeat("a/", 30_000) + "a": nil}), problem: "too long", zipOnly: true},
		"parent":         {files: merged(plain.files, tree{"a/../../x": nil}), problem: "unexpected entry", zipOnly: true},
		"Windows parent": {files: merged(plain.files, tree{`..\x`: nil}), problem: "unexpected entry", zipOnly: true},
		"absolute":       {files: merged(plain.files, tree{"/x": nil}), problem: "unexpected entry", zipOnly: true},
		"file and dir":   {files: merged(plain.files, tree{"osd.py/x": nil}), problem: "duplicate", zipOnly: true},
	} {
		dir := t.TempDir()
		paths := []string{filepath.Join(dir, "a.zip"), filepath.Join(dir, "a")}
		must(t, os.WriteFile(paths[0], zipped(t, c.files), 0o666))
		if c.zipOnly {
			paths = paths[:1]
		} else {
			must(t, writeFiles(paths[1], c.files))
		}
		for _, path := range paths {
			a, err := lab.OpenSubmission(path)
			if c.problem != "" && (!errors.As(err, new(*Problem)) || !strings.Contains(err.Error(), c.problem)) {
				t.Errorf("%s as %s: got %v, want a problem with %q", name, filepath.Base(path), err, c.problem)
			} else if c.problem == "" && (err != nil || a.Digest() != plain.Digest()) {
				t.Errorf("%s as %s: got %+v, %v", name, filepath.Base(path), a, err)
			}
		}
	}
}

func TestManyDeepPathsAreRejected(t *testing.T) {
	t.Parallel()
	var packed bytes.Buffer
	z := zip.NewWriter(&packed)
	for i := range maxComponents / 400 {
		_, err := z.CreateRaw(&zip.FileHeader{Name: fmt.Sprint(i, strings.Repeat("/a", 400))})
		must(t, err)
	}
	must(t, z.Close())
	if _, err := readArchive(bytes.NewReader(packed.Bytes()), int64(packed.Len())); err == nil || !strings.Contains(err.Error(), "too many") {
		t.Errorf("got %v", err)
	}
}

func TestSearchHasOneBudget(t *testing.T) {
	t.Parallel()
	lab, _ := Find(10)
	files := fstest.MapFS{}
	for name, text := range merged(answerIn("a/", 10), answerIn("b/", 10), tree{"a/log": make([]byte, 1000)}) {
		files[name] = &fstest.MapFile{Data: text}
	}
	if _, err := (&search{lab: lab, bytes: maxSearched - 1000}).run(files); err == nil || !strings.Contains(err.Error(), "more than 128 MiB") {
		t.Errorf("got %v", err)
	}
}

// submit returns the files as a submission to a lab.
func submit(t *testing.T, l *Lab, files tree) (*Answer, error) {
	dir := t.TempDir()
	must(t, writeFiles(dir, files))
	return l.OpenSubmission(dir)
}

func TestDoingNothingIsInvalid(t *testing.T) {
	t.Parallel()
	for _, l := range labs {
		for _, evidence := range []string{`{"from_seq": 9}`, `{"health": {"status": "HEALTH_ERR"}, "photos": 30, "broken": ["a"]}`} {
			files, err := l.Starter("")
			must(t, err)
			for name, text := range files {
				if name != nameFile {
					files[name] = fmt.Appendf(nil, "%s\r\n# Ada\r\n", text)
				}
			}
			files[EvidenceFile] = []byte(evidence)
			if _, err := submit(t, l, files); err == nil || !strings.Contains(err.Error(), "unchanged") {
				t.Errorf("lab %d: got %v", l.Number, err)
			}
		}
	}
}

func TestUnfinishedPartsFailOnlyTheirGroups(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "runs the simulator")
	model, err := os.ReadFile("testdata/lab1-model.txt")
	must(t, err)
	_, claims, _ := strings.Cut(string(model), "++ one-osd.yaml ++\n")
	claims, _, _ = strings.Cut(claims, "++")
	o := Options{Seeds: []uint64{1}, Durability: func(_ context.Context, args []string) ([]byte, error) {
		if slices.Contains(args, "many") {
			return nil, errors.New("invalid pool")
		}
		return []byte(`{"pools": [{"raw_per_usable_byte": 1, "annual_loss_probability": 0}]}`), nil
	}}
	for _, c := range []struct {
		lab   int
		files tree
		want  string // the groups that pass
	}{
		{1, tree{"one-osd.yaml": append(labs[0].Given("one-osd.yaml"), claims...)}, "one-osd"},
		{1, tree{"one-osd.yaml": nil}, "invalid"},
		{6, tree{EvidenceFile: []byte("{}"), causeFile: []byte("I looked. I found it. I fixed it.")}, "cause"},
		{12, tree{answerValues: []byte("{bulk: 4+2, vital: 3+3, failure_domain: rack}")}, "bulk vital"},
		{12, tree{answerValues: []byte("{by_hand: x, bulk: many, vital: 3+3, failure_domain: rack}")}, "vital"},
		{12, tree{answerValues: []byte("{")}, "invalid"},
	} {
		l, _ := Find(c.lab)
		starter, err := l.Starter("")
		must(t, err)
		a, err := submit(t, l, merged(starter, c.files))
		must(t, err)
		got := "invalid"
		if g, err := a.Check(t.Context(), o); !errors.As(err, new(*Problem)) {
			must(t, err)
			checkGroups(t, g)
			got = strings.Join(slices.DeleteFunc(l.ScenarioGroups(), func(name string) bool { return !g.PassedGroup(name) }), " ")
		}
		if got != c.want {
			t.Errorf("lab %d with %q: got %q, want %q", c.lab, c.files, got, c.want)
		}
	}
}

// TestSubmissionStaysInside checks that a clone cannot borrow a file through a link, or block its reader with a FIFO.
func TestSubmissionStaysInside(t *testing.T) {
	t.Parallel()
	lab, _ := Find(10)
	dir := t.TempDir()
	must(t, writeFiles(dir, merged(answerIn("ada/", 10), tree{"secret.txt": nil})))
	must(t, errors.Join(os.Symlink("../secret.txt", dir+"/ada/outside"), os.Symlink("osd.py", dir+"/ada/inside"),
		syscall.Mkfifo(dir+"/ada/fifo", 0o666), syscall.Mkfifo(dir+"/ben.zip", 0o666)))
	a, err := lab.OpenSubmission(dir + "/ada")
	must(t, err)
	if got := slices.Sorted(maps.Keys(a.files)); !slices.Equal(got, []string{"inside", "osd.py", osdFile}) {
		t.Errorf("the answer has the files %q", got)
	}
	if _, err := lab.OpenSubmission(dir + "/ben.zip"); !errors.As(err, new(*Problem)) {
		t.Errorf("a FIFO gives %v", err)
	}
}

// TestPackLeavesOutClutter also checks that Open accepts a zip file with a top directory.
func TestPackLeavesOutClutter(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	files := merged(answerIn("lab9/", 9), environment("lab9/env/"), tree{
		"lab9/.git/HEAD": nil, "lab9/CVS/Root": nil, "lab9/conda/conda-meta/history": nil, "lab9/lib/log.py": nil,
	})
	must(t, errors.Join(writeFiles(dir, files), os.WriteFile(dir+"/a.zip", zipped(t, files), 0o666)))
	for _, name := range []string{"lab9", "a.zip"} {
		a, err := Open(filepath.Join(dir, name))
		must(t, err)
		var packed bytes.Buffer
		must(t, a.Pack(&packed, "Ada"))
		z, err := zip.NewReader(bytes.NewReader(packed.Bytes()), int64(packed.Len()))
		must(t, err)
		var got []string
		for _, f := range z.File {
			got = append(got, f.Name)
		}
		if !slices.Equal(got, []string{GroupFile, "lib/log.py", "osd.py", osdFile}) {
			t.Errorf("%s is packed as %q", name, got)
		}
	}
}

func FuzzSubmission(f *testing.F) {
	lab, _ := Find(10)
	f.Add(zipped(f, answerIn("a/", 10)), "b")
	f.Add(zipped(f, tree{"a.zip": zipped(f, answerIn("", 9))}), `a\..\..`)
	f.Fuzz(func(t *testing.T, text []byte, name string) {
		named := merged(answerIn("", 10), tree{strings.TrimRight(fmt.Sprintf("%.500s", name), "/"): nil})
		for _, text := range [][]byte{text, zipped(t, named)} {
			files, err := readArchive(bytes.NewReader(text), int64(len(text)))
			if err != nil {
				continue
			}
			a, err := (&search{lab: lab}).run(files)
			if err != nil {
				if !errors.As(err, new(*Problem)) {
					t.Errorf("%v is not a Problem", err)
				}
				continue
			}
			for name := range a.files {
				if !filepath.IsLocal(name) {
					t.Errorf("%q would be written outside the answer's directory", name)
				}
			}
		}
	})
}
