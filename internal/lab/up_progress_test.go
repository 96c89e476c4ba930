package lab

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"zeph/internal/test/bubble"
)

// Up waits for as long as more PGs become active, unless Options.Timeout is set.
func TestUpWaitsWhileItMakesProgress(t *testing.T) {
	const pgs, step = 10, stallTimeout / 2
	for _, tt := range []struct {
		name    string
		timeout time.Duration
		active  func(steps int) int
		took    time.Duration
		err     string
	}{
		{name: "slow", active: func(steps int) int { return steps }, took: pgs * step},
		{name: "stuck", active: func(steps int) int { return min(steps, 3) }, took: 3*step + stallTimeout, err: "no progress for 1m0s"},
		{name: "flapping", active: func(steps int) int { return steps % 2 }, took: step + stallTimeout, err: "no progress for 1m0s"},
		{name: "a timeout", timeout: 3 * step, active: func(steps int) int { return steps }, took: 3 * step, err: "not healthy within 1m30s"},
		{name: "a long timeout", timeout: 5 * step, active: func(steps int) int { return min(steps, 1) }, took: 5 * step, err: "not healthy within 2m30s"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				var said strings.Builder
				u := &startup{opts: Options{Timeout: tt.timeout, Progress: &said}, began: time.Now()}
				f := new(fakeMons)
				f.onStatus = func() {
					active, health := tt.active(int(time.Since(u.began)/step)), "HEALTH_WARN"
					if active == pgs {
						health = "HEALTH_OK"
					}
					f.status = fmt.Sprintf(`{"mons":{"leader":"a"},"known":true,"health":{"status":%q},
						"pgs":{"total":%d,"by_state":[{"state":"active","count":%d}]}}`, health, pgs, active)
				}
				ctx, cancel := u.withTimeout(t.Context())
				defer cancel()
				err := u.awaitHealthy(ctx, f)
				if took := time.Since(u.began); took != tt.took {
					t.Errorf("it took %v, want %v", took, tt.took)
				}
				isWantedError := errors.Is(err, context.DeadlineExceeded) && strings.Contains(err.Error(), tt.err)
				if tt.err == "" && err != nil || tt.err != "" && !isWantedError {
					t.Errorf("%v, want %q", err, tt.err)
				}
				if want := "waiting     30.0 s: 1 of 10 PGs are active\n"; !strings.Contains(said.String(), want) {
					t.Errorf("no %q in\n%s", want, said.String())
				}
			})
		})
	}
}

// While the daemons wait for the CPUs, Up waits longer, and does not blame the disks or the network.
func TestUpNamesTheCPUs(t *testing.T) {
	for _, tt := range []struct {
		name       string
		starvedFor time.Duration
		took       time.Duration
		says, not  string
	}{
		{"never starved", 0, stallTimeout, "slow disks", "CPU"},
		{"starved at first", 2 * time.Minute, 2*time.Minute + stallTimeout, "slow disks", "CPU"},
		{"always starved", time.Hour, starvedTimeout, "2 daemons are short of CPU time", "slow disks"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				u := &startup{opts: Options{Progress: io.Discard}, began: time.Now()}
				u.running.pids = []int{1, 2}
				u.cpu.waited = func(int) (time.Duration, error) { return min(time.Since(u.began), tt.starvedFor), nil }
				f := &fakeMons{status: `{"mons":{"leader":"a"},"known":true,"health":{"status":"HEALTH_WARN",
					"checks":[{"code":"OSD_SLOW_COMMIT","summary":"3 OSDs have slow disks"}]}}`}
				ctx, cancel := u.withTimeout(t.Context())
				defer cancel()
				err := u.awaitHealthy(ctx, f)
				if took := time.Since(u.began); took < tt.took || took > tt.took+2*cpuSampleEvery {
					t.Errorf("it took %v, want %v", took, tt.took)
				}
				if text := fmt.Sprint(err); !strings.Contains(text, tt.says) || strings.Contains(text, tt.not) {
					t.Errorf("%s; want %q, and not %q", text, tt.says, tt.not)
				}
			})
		})
	}
}
