package platforms

import (
	"testing"

	"zeph/internal/test/testenv"
)

var forARM64 = []string{"GOOS=linux", "GOARCH=arm64", "CGO_ENABLED=0"}

// TestARM64Hashes checks that the simulator's runs are the same on arm64 as on this machine. They pass through most of
// the code that decides about data, so this also catches a compiler that translates it wrongly.
func TestARM64Hashes(t *testing.T) {
	testenv.Program(t, "qemu-aarch64-static", "qemu-user-static")
	dir := t.TempDir()
	build(t, "./testdata/hashes", dir+"/native")
	build(t, "./testdata/hashes", dir+"/arm64", forARM64...)
	want := run(t, nil, dir+"/native")
	got := run(t, nil, inCheckout(t, "test/on-arm64.sh"), dir+"/arm64")
	if got != want || want == "" {
		t.Errorf("on arm64:\n%s\non this machine:\n%s", got, want)
	}
}

func TestARM64MixedCluster(t *testing.T) {
	testenv.Program(t, "qemu-aarch64-static", "qemu-user-static")
	bin := nativeBinaries(t)
	build(t, "zeph/cmd/zeph", bin+"/arm64/zeph", forARM64...)
	runScripts(t, bin, "mixed-cluster.sh")
}
