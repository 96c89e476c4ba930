package serve

import (
	"strings"
	"testing"

	"zeph/pkg/client"
	"zeph/zephtest"
)

func TestLoadSparesUsersObjects(t *testing.T) {
	t.Parallel()
	c := zephtest.Start(t, 1, 3)
	pool, err := c.Pool("demo").Namespace(loadNamespace)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := pool.Put(t.Context(), "object.0", strings.NewReader("mine"), client.PutOptions{}); err != nil {
		t.Fatal(err)
	}
	cl := c.Client()
	for n := range 20 * loadRewrites {
		if err := loadOp(t.Context(), cl, n%2, []byte(loadMark)); err != nil {
			t.Fatal(err)
		}
	}
	for name, want := range map[string]string{"object.0": "mine", "object.1": loadMark} {
		if got, _, err := pool.Get(t.Context(), name); err != nil || string(got) != want {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}
