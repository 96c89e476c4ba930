package crush

import (
	"strings"
	"testing"
)

const plainText = `device 0 osd.0
type 0 osd
type 1 root
root default { alg straw2 item osd.0 weight 1.0 }
rule r { id 0 type replicated step take default step emit }
`

// TestReadSkipsOtherText parses maps that were pasted from terminals, emails and web pages along with unrelated
// surrounding text.
func TestReadSkipsOtherText(t *testing.T) {
	t.Parallel()
	want := parseText(t, []byte(plainText))
	for name, text := range map[string]string{
		"title":         "The map of May\n\n" + plainText,
		"terminal":      "root@mon1:~# crushtool -d map\n" + plainText + "root@mon1:~# exit\n",
		"Markdown":      "```text\n" + plainText + "```\n",
		"Mac":           strings.ReplaceAll("# begin crush map\n"+plainText, "\n", "\r"),
		"web page":      strings.ReplaceAll(plainText, " ", "\u00a0"),
		"JSON in notes": "# {\"owner\": \"ops\"}\n" + plainText,
	} {
		m, warnings, err := Read([]byte(text))
		if err != nil || warnings != nil {
			t.Errorf("%s: warnings %q, error %v", name, warnings, err)
			continue
		}
		checkEqual(t, m, want)
	}
}

// TestReadReportsTypos checks that a declaration with a typo is reported as an error. Skipping it as unrelated
// surrounding text would silently change the map.
func TestReadReportsTypos(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"tunabel choose_total_tries 50\n" + plainText:          "line 1:",
		"devise 1 osd.1 class ssd\n" + plainText:               "line 1:",
		"Title\nrack r1 {\n" + plainText:                       `line 2:6: expected "{"`,
		plainText + "step emit\n":                              "line 6:1: expected a rule",
		plainText + "exit\nrule s { id 1 }\n":                  "line 6:1: expected a rule",
		"Only talk here\n":                                     `line 1:11: expected "{"`,
		"Talk\n" + strings.Replace(plainText, "alg", "alk", 1): "line 5:16: expected \"alg\"",
	} {
		if _, _, err := Read([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\nerror %v, want %s", text, err, want)
		}
	}
}
