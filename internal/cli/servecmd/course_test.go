//go:build !windows

package servecmd

import (
	"strings"
	"testing"

	"zeph/internal/cli/app"
	_ "zeph/internal/test/testenv"
)

func TestOffersCourse(t *testing.T) {
	for _, c := range []struct {
		flags, variable string
		isLab           bool
		want, isError   bool
	}{
		{},
		{isLab: true, want: true},
		{variable: "true", want: true},
		{variable: "false", isLab: true},
		{variable: "perhaps", isError: true},
		{flags: "--course", variable: "false", want: true},
		{flags: "--course=false", variable: "true", isLab: true},
	} {
		t.Setenv(courseVariable, c.variable)
		cmd := Command(new(app.App))
		if err := cmd.ParseFlags(strings.Fields(c.flags)); err != nil {
			t.Fatal(err)
		}
		if got, err := offersCourse(cmd, c.isLab); got != c.want || (err != nil) != c.isError {
			t.Errorf("%+v: got %v, %v", c, got, err)
		}
	}
}
