package cmdline

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestCheckLocal(t *testing.T) {
	remote := "s3://offsite/zeph file:///tmp sftp://h:22/x nas:/backups nas: nas1:2024/x me@h:x me@nas1:30 10.0.0.1:/x [::1]:x s3:bucket"
	local := `./s3://x ./nas:/x /mnt/a:b dir/a:b ..\a:b C:\x c:/x d:x C://x 12:30.log a-2026-01-31T12:30:00Z.tar T09:05/x - plain`
	for paths, isLocal := range map[string]bool{remote: false, local: true} {
		for path := range strings.FieldsSeq(paths) {
			if err := CheckLocal(new(cobra.Command), path); (err == nil) != isLocal {
				t.Errorf("%s: %v", path, err)
			}
		}
	}
}

// FuzzCheckLocal checks that the advised spelling is always accepted.
func FuzzCheckLocal(f *testing.F) {
	f.Add("me@nas:/x")
	f.Fuzz(func(t *testing.T, path string) {
		if err := CheckLocal(new(cobra.Command), "./"+path); err != nil {
			t.Error(err)
		}
	})
}
