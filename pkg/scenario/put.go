package scenario

import (
	"fmt"
	"regexp"
	"slices"
	"unicode/utf8"

	"zeph/pkg/units"
)

// MaxPut is the size of the largest object that a put step can write, in bytes. The client library would split a larger
// object into chunks.
const MaxPut = 4 << 20

// maxPutName is the length of the longest object name that OSDs accept, in bytes.
const maxPutName = 1024

// workloadName matches the names of the workload's objects. A put step must not use such a name, because the checkers
// would then report data that no workload client wrote.
var workloadName = regexp.MustCompile(`^(reg|log)\.\d+$`)

// checkPut checks the values of a put step.
func (s *Scenario) checkPut(c *checker, path string, step *Step) {
	c.want(len(step.Object) <= maxPutName && utf8.ValidString(step.Object), path+".object",
		"object: expected a name of up to %d bytes of UTF-8", maxPutName)
	c.want(!workloadName.MatchString(step.Object), path+".object",
		"object %s: the simulated clients use the names reg.N and log.N: choose another name", step.Object)
	c.want(step.Bytes >= 0 && step.Bytes <= MaxPut, path+".bytes", "%d bytes: expected 0 to %d", step.Bytes, MaxPut)
	known := slices.ContainsFunc(s.poolsBefore(step), func(p Pool) bool { return p.Name == step.Pool })
	c.exists(known || step.Pool == "", path+".pool", "pool %s does not exist", step.Pool)
}

// putText returns a human-readable description of a put step.
func (s *Step) putText() string {
	text := fmt.Sprintf("put %q (%s)", s.Object, units.CountText(s.Bytes, "byte"))
	if s.Pool != "" {
		text += " into pool " + s.Pool
	}
	return text
}
