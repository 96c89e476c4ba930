package zephtest_test

import (
	"strings"
	"testing"

	"zeph/internal/test/bubble"
	"zeph/pkg/client"
	"zeph/zephtest"
)

// A write that times out names what it has waited for, instead of blaming the network of a healthy OSD.
func TestTimeoutNamesItsCause(t *testing.T) {
	for want, victims := range map[string][]string{
		"needs a ticket":                    {"mon.a", "mon.b"},
		"fewer OSDs than its min_size of 2": {"osd.0", "osd.1"},
	} {
		bubble.Test(t, func(t *testing.T) {
			c := zephtest.Start(t, 3, 3, zephtest.Auth())
			c.Pool("demo")
			pool, err := c.Client().Pool(t.Context(), "demo") // this client has not contacted an OSD yet
			if err != nil {
				t.Fatal(err)
			}
			for _, name := range victims {
				c.Stop(name)
			}
			_, err = pool.Put(t.Context(), "a", strings.NewReader("one"), client.PutOptions{})
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("without %v: %v", victims, err)
			}
		})
	}
}
