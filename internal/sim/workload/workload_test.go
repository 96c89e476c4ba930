package workload

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"
	"unicode/utf16"

	"zeph/internal/sim/scenario"
)

func plan(t testing.TB, yaml, trace string) (*Plan, error) {
	t.Helper()
	s, err := scenario.Parse("test", []byte(yaml))
	if err != nil {
		t.Fatal(err)
	}
	return New(s, 1, func(string) (io.ReadCloser, error) {
		return io.NopCloser(iotest.HalfReader(strings.NewReader(trace))), nil
	})
}

func TestArrivalsFollowTheirDistributions(t *testing.T) {
	t.Parallel()
	p, _ := plan(t, `{data: {objects: 100, size: 1M}, workload: {size: {4K: 3, 1M: 1}, reads: 70 %, zipf: 0.99, arrivals: 200/s}}`, "")
	const n = 40_000
	var seen, reads, small, first, tenth, longGaps float64
	var last time.Duration
	count := func(n *float64, ok bool) {
		if ok {
			*n++
		}
	}
	for req := range p.Arrivals() {
		if req.Offset%req.Size != 0 || req.Offset+req.Size > 1<<20 || req.Op == Replace && req.Size != 1<<20 {
			t.Fatalf("%+v is not an aligned part of its object", req)
		}
		count(&reads, req.Op == Read)
		count(&small, req.Size == 4096)
		count(&first, req.Object == "obj.0")
		count(&tenth, req.Object == "obj.9")
		count(&longGaps, req.Due-last > 10*time.Millisecond)
		if last, seen = req.Due, seen+1; seen == n {
			break
		}
	}
	harmonic := 0.0
	for i := range 100 {
		harmonic += math.Pow(float64(i+1), -0.99)
	}
	for what, v := range map[string][2]float64{
		"rate": {n / last.Seconds() / 1000, 0.2}, "reads": {reads / n, 0.7}, "small": {small / n, 0.75}, "long gaps": {longGaps / n, math.Exp(-2)},
		"first": {first / n, 1 / harmonic}, "tenth": {tenth / n, math.Pow(10, -0.99) / harmonic},
	} {
		if math.Abs(v[0]-v[1]) > 0.006 {
			t.Errorf("%s: got %.4f, want %.4f", what, v[0], v[1])
		}
	}
}

const traced = "workload: {trace: t.csv, writers: 1}"

func TestTraceAsPeopleSaveIt(t *testing.T) {
	t.Parallel()
	plain := "0,write,a,4096\n0.5,read,\"b,ä\",65536\n1.5,delete,a,\n"
	wide := []byte("\xff\xfe")
	for _, unit := range utf16.Encode([]rune(strings.ReplaceAll(plain, "\n", "\r\n"))) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	want := []Request{
		{Op: Replace, Object: "a", Size: 4096}, {Due: 500 * time.Millisecond, Object: "b,ä", Size: 65536},
		{Due: 1500 * time.Millisecond, Op: Delete, Object: "a"},
	}
	for _, text := range []string{
		plain, string(wide), strings.ReplaceAll(plain, "\n", "\r"),
		"\ufeffTime, Op, Object, Size\r\n0s, PUT, a, 4K\r\n\r\n# note\r\n500ms, GET, \"b,ä\", 64KiB\r\n1.5s, DELETE, a\r\n,,,",
		"sep=;\nobject;size;time;operation\na;4096;0,0;w\nb,ä;65536;5e-01;r\na;;1,5000000000000000000001;d",
		"Requests of Monday\nuser,Time (ms),op,key,size_bytes\nu,0,w,a,4096\nu,500,r,\"b,\xe4\",65536\nuser,Time (ms),op,key,size_bytes\nu,1500,d,a,",
		"0E+00,write,a,4096\n5.0E-01,read,\"b,ä\",65536.0\n1.5E+00,delete,a,",
		"1700000000.25\twrite\ta\t4096\n1700000000.75\tread\tb,ä\t65536\n1700000001.75\tremove\ta\t0",
		"2024-02-29T23:59:59Z,write,a,4096\n2024-02-29 20:29:59.5-03:30,read,\"b,ä\",65536\n2024-03-01T01:00:00.500+01:00,del,a,",
	} {
		p, err := plan(t, traced, text)
		if err != nil {
			t.Errorf("%q: %v", text, err)
			continue
		}
		var got []Request
		for req := range p.Arrivals() {
			got = append(got, req)
		}
		if preloaded := slices.Collect(p.Preloaded()); !slices.Equal(got, want) || !slices.Equal(preloaded, []Object{{"b,ä", 0, 65536}}) {
			t.Errorf("%q: got %+v after preloading %v", text, got, preloaded)
		}
	}
}

func TestBadTraces(t *testing.T) {
	t.Parallel()
	for row, want := range map[string]string{
		"soon,read,a,1": "time", "#N/A,read,a,1": "time", "1.7E+09,read,a,1": "time",
		"0.5,read,a,1": "sort the trace", "2,list,a,1": "operation", "2,read,,1": "object",
		"2,write,a,": "size", "2,write,a,-1": "size", "2,write,a,6T": "at most 5", "2,read,a,1,x": "5 fields",
		`2,read,"a,1`: "quotes", "2,read,\x00,1": "binary", strings.Repeat("x", 1<<17): "too long",
	} {
		_, err := plan(t, traced, "time,op,object,size\r\n1,read,a,1\r\n"+row)
		if text := fmt.Sprint(err); !strings.HasPrefix(text, "trace t.csv:3: ") || !strings.Contains(text, want) {
			t.Errorf("%.20q: got %v, want %q on line 3", row, err, want)
		}
	}
	for text, want := range map[string]string{"": "no requests", "time,op,object": "no column size", "time,op,user": "no column object",
		"time,op,key,name,size": "could both be", "1700000000000,read,a,1": "trace_time_unit", "1 REST.GET.OBJECT a 9 5 2": "range",
		"0.5,rea\n1,read,a,1": "operation", "0,5;write;a;4.096": "thousands", "0,42,a,1": "SCSI code", "1,5,35,0,0": "only SCSI command 0x35",
		"1,5,28,512,9007199254740992": "512-byte units", "time,op,size,offset,volume": "no column object",
	} {
		if _, err := plan(t, traced, text); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}
