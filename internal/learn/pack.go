package learn

import (
	"archive/zip"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"unicode"
)

// The files that a check writes to the answer's directory.
const (
	StoryFile  = "story.html"  // recordings of runs in which a claim does not hold
	ResultFile = "result.json" // the claims with their results
)

// Pack writes the answer as a single zip file for the group to submit.
func (a *Answer) Pack(w io.Writer, group string) error {
	files := maps.Clone(a.files)
	delete(files, TaskFile)
	files[GroupFile] = []byte(group + "\n")
	return writeZip(w, files)
}

func writeZip(w io.Writer, files map[string][]byte) error {
	z := zip.NewWriter(w)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		// Omit the timestamp, so that packing is reproducible.
		f, err := z.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate})
		if err == nil {
			_, err = f.Write(files[name])
		}
		if err != nil {
			return err
		}
	}
	return z.Close()
}

// PackedName returns the name of the file for a packed answer, such as lab1-anna-ben.zip.
func (a *Answer) PackedName(group string) string {
	words := strings.FieldsFunc(strings.ToLower(group), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	return fmt.Sprintf("%s-%s.zip", strings.TrimSuffix(a.Lab.Dir(), answerSuffix), strings.Join(words, "-"))
}
