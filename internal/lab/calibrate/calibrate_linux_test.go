package calibrate

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"zeph/internal/sim/hardware"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
)

func TestTimePerOpIsTheMedianOfTheRounds(t *testing.T) {
	t.Parallel()
	var now time.Duration
	o := Options{Round: time.Hour}
	got, err := o.timePerOp(t.Context(), func() time.Duration { return now }, 1, 10, func(_, n int) error {
		now += []time.Duration{900, 20, 30}[n/10]
		return nil
	})
	if got != 30 || err != nil {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestSpreadOfAPart(t *testing.T) {
	t.Parallel()
	var latencies []time.Duration
	for i := range time.Duration(1000) {
		latencies = append(latencies, 5000+i)
	}
	if got, want := spreadOf(latencies, 100), (hardware.Spread{P90: 500, P99: 590, P999: 599}); got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestCalibrationGivesAHardwareFile(t *testing.T) {
	testenv.Long(t, "starts processes")
	bin, dir := t.TempDir(), t.TempDir()
	for _, name := range []string{"mon", "osd"} {
		if err := programs.Put(name, filepath.Join(bin, "zeph-"+name)); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	h, err := Run(t.Context(), Options{Dir: dir, Round: 50 * time.Millisecond, Progress: func(string) {}})
	if err != nil {
		t.Fatal(err)
	}
	text := scenario.FormatHardware(h)
	if got, err := scenario.ParseHardware("", text); err != nil || got.Disk != h.Disk || got.CPU != h.CPU || !got.Shared {
		t.Errorf("%v:\n%s", err, text)
	}
	if h.Disk.Spread.P90 == 0 || h.CPU.Spread.P90 == 0 || !h.Disk.Spread.IsValid() || !h.CPU.Spread.IsValid() {
		t.Errorf("the spreads are missing or invalid:\n%s", text)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}
