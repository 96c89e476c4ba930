package record

import (
	"fmt"
	"testing"

	"zeph/internal/sim/scenario"
)

// After Bind, nothing in a scenario refers to the user's pools 1 and 2.
func TestBind(t *testing.T) {
	s, err := scenario.Parse("test", []byte(`
cluster: {pools: [{name: one}, {name: two}]}
steps:
  - {when: pg 2.3 clean, do: cut, on: primary of pg 1.0, from: replicas of pg 2.1, until: pg 1.1 active}
  - {do: repair, on: pg 1.7}
  - {do: pool, pool: two, size: 2}
expect:
  - health says OSD_DOWN while pg 1.2 degraded
`))
	if err != nil {
		t.Fatal(err)
	}
	(&Cluster{Pools: []Pool{{7, "x"}, {9, "y"}}}).Bind(s)
	got := fmt.Sprint(s.Steps[0].When, &s.Steps[0], &s.Steps[1], &s.Steps[2],
		&s.Expect[0].While, " ", s.AllPools()[0].Name)
	want := "pg 9.3 clean cut primary of pg 7.0 from replicas of pg 9.1 until pg 7.1 active repair pg 7.7 pool y size 2 " +
		"pg 7.2 degraded x"
	if got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
