package platforms

import (
	"errors"
	"os"
	"strings"
	"testing"

	"zeph/internal/test/idp"
	"zeph/internal/test/testenv"
)

// TestWindows runs each script in testdata/windows.
func TestWindows(t *testing.T) {
	var missing error
	if os.Getenv("ZEPH_TEST_WINE") == "" {
		missing = errors.New("set ZEPH_TEST_WINE to the command of Wine 9 or later; see test/install-wine.sh")
	}
	testenv.Needs(t, missing)
	testenv.Program(t, "script", "bsdutils")
	testenv.Program(t, "curl", "curl")
	bin := nativeBinaries(t)
	build(t, "zeph/cmd/zeph", bin+"/zeph.exe", "GOOS=windows", "GOARCH=amd64", "CGO_ENABLED=0")
	provider := idp.Start(t)
	t.Setenv("TRUSTED", "iss="+provider.Okta.URL+" aud="+provider.Okta.Audience+" groups=app-writers")
	scripts, err := os.ReadDir("testdata/windows")
	if err != nil {
		t.Fatal(err)
	}
	for _, script := range scripts {
		t.Run(strings.TrimSuffix(script.Name(), ".sh"), func(t *testing.T) {
			t.Setenv("TOKEN", provider.OktaToken("alice"))
			runScripts(t, bin, "wine.sh", "windows/"+script.Name())
		})
	}
}
