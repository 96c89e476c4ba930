package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"zeph/bench/ceph/workload"
	"zeph/bench/internal/figures"
	"zeph/internal/text/units"
)

// row is one workload, which becomes one row of the results table.
type row struct {
	op       string // an element of the operations list
	size     int    // bytes per operation
	inFlight int    // number of concurrent operations
}

const allRows = "write:4K:1,write:4K:16,write:4K:64,read:4K:1,read:4K:16,read:4K:64,write:64K:16,read:64K:16," +
	"write:4M:4,read:4M:4,create:4K:16,overwrite:4K:16,mixed:4K:16,cold:4K:16,cold:4M:4," +
	"rebuild-light:4K:1,rebuild-light:4M:1,rebuild-busy:4K:16,rebuild-busy:4M:16,sustained:4K:16," + pythonRows

var operations = []string{
	"write", "read", "create", "overwrite", "mixed", "cold", "sustained", "degraded", "rebuild", "rebuild-light", "rebuild-busy",
	"python-read", "python-write",
}

// overwritten is the size in bytes of the objects that an overwrite row writes into.
const overwritten = 1 << 20

// parseRow parses a row such as write:4K:16.
func parseRow(s string) (row, error) {
	parts := strings.Split(strings.TrimSpace(s), ":")
	if len(parts) == 3 && slices.Contains(operations, parts[0]) {
		size, err := units.ParseSize(parts[1])
		inFlight, err2 := strconv.Atoi(parts[2])
		if err == nil && err2 == nil && size > 0 && size <= 64<<20 && inFlight > 0 && inFlight <= 1024 {
			return row{parts[0], int(size), inFlight}, nil
		}
	}
	return row{}, fmt.Errorf("row %q: expected write or read (or %s), a size of at most 64M, "+
		"and 1 to 1024 in flight, such as write:4K:16", s, strings.Join(operations[2:], ", "))
}

func (r row) String() string {
	switch r.op {
	case "degraded", "cold":
		r.op += " read"
	case "sustained":
		r.op += " write"
	case "python-read", "python-write":
		r.op = "Python " + strings.TrimPrefix(r.op, "python-")
	case "mixed":
		r.op = "70/30 mix"
	case "rebuild":
		return fmt.Sprintf("rebuild an OSD, objects of %s", figures.Size(r.size))
	case "rebuild-light":
		return fmt.Sprintf("rebuild %s, beside %d reads/s", figures.Size(r.size), lightReads*r.inFlight)
	case "rebuild-busy":
		return fmt.Sprintf("rebuild %s, beside %d in flight", figures.Size(r.size), r.inFlight)
	}
	return fmt.Sprintf("%s %s, %d in flight", r.op, figures.Size(r.size), r.inFlight)
}

// job returns the client's job for a row. Every row has a bounded set of objects, so disk use does not grow with the
// duration.
func (r row) job(seconds float64) workload.Job {
	op := workload.Op(strings.TrimPrefix(r.op, "python-"))
	j := workload.Job{Op: op, Size: r.size, InFlight: r.inFlight, Seconds: seconds}
	switch r.op {
	case "create":
		j.Objects = r.objects("new", 1<<20, 1<<30)
	case "cold":
		j.Op, j.Objects = workload.ReadOnce, r.objects("cold", 1<<14, 512<<20)
	case "sustained":
		j.Op, j.Objects = workload.Write, r.objects("sustained", 1<<17, 1<<30)
	case "overwrite":
		r.size = overwritten
		fallthrough
	default:
		j.Objects = r.objects("hot", 1024, 64<<20) // as in zeph bench
	}
	return j
}

// objects returns as many objects as the limits on their number and total size allow, but at least one for each
// operation in flight.
func (r row) objects(name string, count, bytes int) workload.Objects {
	return workload.Objects{Prefix: fmt.Sprintf("%s-%d-", name, r.size), Count: max(r.inFlight, min(count, bytes/r.size)), Size: r.size}
}
