package scenario

import (
	"fmt"
	"regexp"
	"slices"
	"unicode/utf8"

	"zeph/internal/text/units"
)

// MaxPut is the size of the largest object that a put step can write, in bytes. The client library would split a larger
// object into chunks.
const MaxPut = 4 << 20

// maxPutName is the length of the longest object name that OSDs accept, in bytes.
const maxPutName = 1024

// workloadName matches the names of the workload's objects. A put step must not use such a name, because the checkers
// would then report data that no workload client wrote.
var workloadName = regexp.MustCompile(`^(reg|log)\.\d+$`)

// IsWorkloadObject reports whether the simulated workload reserves an object name, so that steps cannot use it.
func IsWorkloadObject(name string) bool { return workloadName.MatchString(name) }

// maxValue is the length of the longest value of a put step, in bytes.
const maxValue = 64

// checkPut checks the values of a put or get step.
func (s *Scenario) checkPut(c *checker, path string, step *Step) {
	c.want(len(step.Object) <= maxPutName && utf8.ValidString(step.Object), path+".object",
		"object: expected a name of up to %d bytes of UTF-8", maxPutName)
	c.want(!IsWorkloadObject(step.Object), path+".object",
		"object %s: the simulated clients use the names reg.N and log.N: choose another name", step.Object)
	c.want(step.Bytes >= 0 && step.Bytes <= MaxPut, path+".bytes", "%d bytes: expected 0 to %d", step.Bytes, MaxPut)
	c.want(len(step.Value) <= maxValue && utf8.ValidString(step.Value), path+".value",
		"value: expected a text of up to %d bytes of UTF-8", maxValue)
	c.want(step.Value == "" || step.Bytes == 0, path+".value", "value and bytes: expected only one of them")
	known := slices.ContainsFunc(s.poolsBefore(step), func(p Pool) bool { return p.Name == step.Pool })
	c.exists(known || step.Pool == "", path+".pool", "pool %s does not exist", step.Pool)
}

// putText returns a human-readable description of a put step.
func (s *Step) putText() string {
	text := fmt.Sprintf("put %q (%s)", s.Object, units.CountText(s.Bytes, "byte"))
	if s.Value != "" {
		text = fmt.Sprintf("put %q = %q", s.Object, s.Value)
	}
	if s.Pool != "" {
		text += " into pool " + s.Pool
	}
	return text
}

// getText returns a human-readable description of a get step.
func (s *Step) getText() string {
	text := fmt.Sprintf("get %q", s.Object)
	if s.Pool != "" {
		text += " from pool " + s.Pool
	}
	if s.Selectors().Has(Clients) {
		text += " on the first client"
	}
	return text
}
