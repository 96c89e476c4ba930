package v1

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"zeph/pkg/client"
)

// objects01 returns the objects in the recording of release 0.1, which are large enough that their migration takes
// several steps.
func objects01() objects {
	all := recordedObjects(true)
	for i := range 3 {
		all[fmt.Sprint("large ", i)] = repeating(13<<20 + i)
	}
	return all
}

// TestRecording01 starts the current daemons on the directories of release 0.1, whose monitors have a snapshot and a log.
// One OSD is first killed several times while its store migrates to the current format. Finally the test enables
// authentication, as docs/operate/secure.md describes.
func TestRecording01(t *testing.T) {
	begin(t)
	now, dir := current.programs(t), v01.recording(t, "", nil)
	killWhileMoving(t, now, dir, "osd.1")
	c, stored := startRecorded(t, dir), objects01()
	c.waitHealthy(0)
	c.withPool(func(pool client.Pool) {
		stored.check(t, pool)
		for i := range 10 {
			stored.put(t, pool, fmt.Sprint("small ", 5+i), 3000*i)
		}
		stored.put(t, pool, "large 1", 5<<20)
		must(t, c.Kill(t.Context(), "osd.0"))
		must(t, c.Start(t.Context(), "osd.0"))
		stored.check(t, pool)
	})
	c.waitHealthy(0)
	c.switchToKeys(now, current.notes(t))
}

// killWhileMoving starts an OSD without monitors, and kills it while its store migrates old data to the block file. It
// does this three times, each at a later stage. The block file grows in 16 MiB steps and the data needs several of
// them, so the file's size shows the progress.
func killWhileMoving(t *testing.T, p programs, labDir, name string) {
	t.Helper()
	dir := filepath.Join(labDir, name)
	for _, least := range []int64{1, 17 << 20, 33 << 20} {
		cmd := exec.Command(p.daemons().OSD, "run", "--data", dir, "--cluster", filepath.Join(labDir, "zeph.yaml"))
		out := new(bytes.Buffer)
		cmd.Stdout, cmd.Stderr = out, out
		must(t, cmd.Start())
		ended := make(chan error, 1)
		go func() { ended <- cmd.Wait() }()
		for size := int64(0); size < least; {
			select {
			case err := <-ended:
				t.Fatalf("%s ended when the file block had %d bytes: %v: %s", name, size, err, out)
			case <-time.After(time.Millisecond):
			}
			if info, err := os.Stat(filepath.Join(dir, "block")); err == nil {
				size = info.Size()
			}
		}
		must(t, cmd.Process.Kill())
		<-ended
	}
}
