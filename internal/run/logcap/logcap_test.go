package logcap

import (
	"os"
	"testing"

	_ "zeph/internal/test/testenv"
)

func TestTrim(t *testing.T) {
	const lines = "first\nsecond\nthird\nfourth\n"
	for _, c := range []struct {
		name, path string
		limit      int64
		want       string
	}{
		{"within the limit", "log", int64(len(lines)), lines + "next\n"},
		{"too long", "log", 20, notice + "fourth\nnext\n"},
		{"the path names another file", "other", 20, lines + "next\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for _, name := range []string{"log", "other"} {
				if err := os.WriteFile(name, []byte(lines), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			log, err := os.OpenFile("log", os.O_WRONLY|os.O_APPEND, 0)
			if err != nil {
				t.Fatal(err)
			}
			defer log.Close()
			if err := trim(log, c.path, c.limit); err != nil {
				t.Fatal(err)
			}
			if _, err := log.WriteString("next\n"); err != nil {
				t.Fatal(err)
			}
			if got, err := os.ReadFile("log"); err != nil || string(got) != c.want {
				t.Errorf("the log is %q (%v), want %q", got, err, c.want)
			}
		})
	}
}
