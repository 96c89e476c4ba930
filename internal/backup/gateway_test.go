package backup

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"zeph/internal/backup/s3backup"
)

func TestRunningGatewayIsTyped(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	for _, c := range []struct {
		stdout, message string
		running         bool
	}{
		{`{"running":true}`, "in other words", true},
		{"", "no pool named a gateway is running", false},
	} {
		script := "#!/bin/sh\necho '" + c.stdout + "'\necho 'zeph-s3: " + c.message + "' >&2\nexit 1\n"
		s := &site{t: t}
		s.expect(os.WriteFile(filepath.Join(dir, "zeph-s3"), []byte(script), 0o700), "")
		err := (&Cluster{Report: s}).runGateway(t.Context(), nil, "check-idle", "")
		if s.expect(err, c.message); errors.Is(err, s3backup.ErrRunning) != c.running {
			t.Errorf("%+v: got %#v", c, err)
		}
	}
}

// A gateway that is not read would wait forever, and the backup with it.
func TestGatewayWithOverlongMessage(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	script := "#!/bin/sh\nprintf '%3000000s' x >&2\necho 7\n"
	s := &site{t: t}
	s.expect(os.WriteFile(filepath.Join(dir, "zeph-s3"), []byte(script), 0o700), "")
	var reply int
	if s.expect((&Cluster{Report: s}).runGateway(t.Context(), &reply, "check-idle", ""), ""); reply != 7 {
		t.Errorf("the reply is %d, want 7", reply)
	}
}
