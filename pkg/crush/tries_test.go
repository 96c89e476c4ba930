package crush

import (
	"fmt"
	"slices"
	"testing"
)

// quietTracer only makes the mapper use all its tries.
type quietTracer struct{}

func (quietTracer) Step(Step)       {}
func (quietTracer) Draw(Draw)       {}
func (quietTracer) Decide(Decision) {}

// Ending a hopeless search changes no mapping, even if the last host takes hundreds of tries to find.
func TestHopelessSearchChangesNothing(t *testing.T) {
	t.Parallel()
	const text = `device 0 osd.0 device 1 osd.1 device 2 osd.2 device 3 osd.3
		type 0 osd type 1 host type 2 root
		host a { alg straw2 hash 0 item osd.0 weight 100 }
		host b { alg straw2 hash 0 item osd.1 weight 1 }
		host c { alg straw2 hash 0 item osd.2 weight 0.5 item osd.3 weight 0.5 }
		root default { alg straw2 hash 0 item a item b item c }
		rule r { id 0 type replicated step take default step %s step emit }`
	for _, step := range []string{
		"chooseleaf firstn 0 type host", "chooseleaf indep 0 type host", "chooseleaf indep 0 type osd",
		"choose firstn 0 type osd", "choose indep 0 type osd", "choose firstn 0 type host",
	} {
		m, _, err := ParseText(fmt.Appendf(nil, text, step))
		if err != nil {
			t.Fatal(err)
		}
		m.Tunables = DefaultTunables()
		if m, err = m.SetTries(500); err != nil {
			t.Fatal(err)
		}
		mapper, err := NewMapper(m)
		if err != nil {
			t.Fatal(err)
		}
		for x := range uint32(60) {
			q := Query{X: x, Count: 4, Reweight: []Weight{One, One / 2, 0, One / 2}}
			got := mapper.Map(nil, new(Scratch), q)
			q.Trace = quietTracer{}
			if want := mapper.Map(nil, new(Scratch), q); !slices.Equal(got, want) {
				t.Errorf("%s, input %d: %v, want %v", step, x, got, want)
			}
		}
	}
}
