// Package userscript starts a user's scripts even if they were saved on Windows.
//
// The kernel does not understand a "#!" line that ends in CR LF or follows a byte order mark, so such a script is
// passed to its interpreter. Most interpreters accept both, but shells do not, so they get the converted text with -c.
// The user's files are never changed.
package userscript

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const (
	byteOrderMark = "\ufeff"
	maxInline     = 64 << 10 // bytes of a script that are passed as an argument, for which Linux allows 128 KiB
)

// Converted returns the content for a private copy of a file. Only a script differs from the original.
func Converted(name string, content []byte) []byte {
	isScript := shebang(content) != nil || slices.Contains([]string{".sh", ".bash", ".awk"}, filepath.Ext(name))
	if !isScript {
		return content
	}
	return toUnix(content)
}

// toUnix removes a byte order mark and converts CR LF, unless the file has binary data.
func toUnix(text []byte) []byte {
	if bytes.IndexByte(text, 0) >= 0 {
		return text
	}
	return bytes.ReplaceAll(bytes.TrimPrefix(text, []byte(byteOrderMark)), []byte("\r\n"), []byte("\n"))
}

// Interpreter returns the command in a script's "#!" line, or nil if the file has none.
func Interpreter(file string) []string { return shebang(readStart(file)) }

func shebang(text []byte) []string {
	line, _, _ := bytes.Cut(bytes.TrimPrefix(text, []byte(byteOrderMark)), []byte("\n"))
	command, isScript := bytes.CutPrefix(line, []byte("#!"))
	if !isScript || len(bytes.TrimSpace(command)) == 0 {
		return nil
	}
	return strings.Fields(string(command))
}

// readStart returns up to maxInline bytes of a regular file. Errors are left for the command's start to report.
func readStart(file string) []byte {
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	f, err := os.Open(file)
	if err != nil {
		return nil
	}
	defer f.Close()
	start, _ := io.ReadAll(io.LimitReader(f, maxInline))
	return start
}

func isShell(command string) bool {
	return slices.Contains([]string{"sh", "bash", "dash", "ksh", "zsh"}, filepath.Base(command))
}

// Command returns the words that execute a command in the working directory.
func Command(words []string) []string {
	at, with := replacement(words)
	if with == nil {
		return words
	}
	return slices.Concat(words[:at], with, words[at+1:])
}

// replacement returns the index of a command's script, and the words to put in its place, or nil if it needs none.
func replacement(words []string) (at int, with []string) {
	at = slices.IndexFunc(words, func(word string) bool { return !prefixWord.MatchString(word) })
	if at < 0 {
		return 0, nil
	}
	file, _ := exec.LookPath(words[at])
	namesShell := isShell(words[at])
	if namesShell {
		options := slices.IndexFunc(words[at+1:], func(word string) bool { return !shellOption.MatchString(word) })
		if options < 0 {
			return 0, nil
		}
		at += 1 + options
		file = words[at]
	}
	text := readStart(file)
	first, _, _ := bytes.Cut(text, []byte("\n"))
	if !bytes.HasSuffix(first, []byte("\r")) && !bytes.HasPrefix(first, []byte(byteOrderMark)) {
		return 0, nil
	}
	if !namesShell {
		with = shebang(text)
	}
	needsText := namesShell || slices.ContainsFunc(with, isShell)
	if needsText && len(text) < maxInline {
		with = append(with, "-c", string(toUnix(text))) // the next word becomes $0
	}
	return at, append(with, file)
}

const wordPattern = `(?:'[^']*'|"(?:[^"\\]|\\.)*"|\\.|[^\s'"\\|;&()])+`

var (
	prefixWord    = regexp.MustCompile(`^(\w+=|(env|exec|nice)$)`)
	shellOption   = regexp.MustCompile(`^-[euxv]+$`)
	shellWord     = regexp.MustCompile(wordPattern)
	simpleCommand = regexp.MustCompile(wordPattern + `(?:[ \t]+` + wordPattern + `)*`)
	quoting       = regexp.MustCompile(`'([^']*)'|"([^"]*)"|\\(.)`)
)

// ShellLine is like Command for a line that a POSIX shell will read. It finds only the scripts that the line names
// literally, and before any change of directory.
func ShellLine(line string) string {
	hasMoved := false
	return simpleCommand.ReplaceAllStringFunc(line, func(command string) string {
		typed := shellWord.FindAllString(command, -1)
		var words []string
		for _, word := range typed {
			words = append(words, quoting.ReplaceAllString(word, "$1$2$3"))
		}
		hasMoved = hasMoved || slices.Contains(words, "cd")
		at, with := replacement(words)
		if hasMoved || with == nil {
			return command
		}
		for i, word := range with { // shell.Quote would write a line break in a form that dash cannot read
			with[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
		return strings.Join(slices.Replace(typed, at, at+1, with...), " ")
	})
}
