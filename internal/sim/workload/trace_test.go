package workload

import (
	"bufio"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/sim/scenario"
	"zeph/pkg/store"
)

// accessLog returns a line of an S3 access log. rest holds the status, the error, the bytes sent and the object's size.
func accessLog(second int, op, key, rest string) string {
	return fmt.Sprintf(`0wner pics [31/Dec/2025:23:59:%02d +0000] 192.0.2.9 - REQ %s %s "GET /pics/%[3]s HTTP/1.1" %s 9 8 "-" "a "quoted" agent" - x= SigV4`+"\n",
		second, op, key, rest)
}

var traceCases = []struct {
	name, keys, text string
	requests         []string // due, operation, object, offset and size
	preloaded        []string
	notes            []string
}{{
	name: "ibm",
	text: "5000 REST.PUT.OBJECT aa 9000000\n5010 REST.HEAD.OBJECT bb 700\n5010 REST.GET.OBJECT cc 9000000 8388000 8388999\n" +
		"5020 REST.GET.OBJECT aa\n5030 REST.DELETE.OBJECT aa\n5040 REST.GET.OBJECT dd 0 0 -1\n",
	requests: []string{"0s replace aa 0 9000000", "10ms stat bb 0 0", "10.5ms read cc 8388000 1000", "20ms read aa 0 9000000",
		"30ms delete aa 0 9000000", "40ms read dd 0 0"},
	preloaded: []string{"bb 700", "cc.chunk.1 4194304", "cc.chunk.2 611392", "dd 1"},
	notes:     []string{"read as ibm: 6 requests", "HEADs", "beyond the first 4 MiB"},
}, {
	name: "msr", keys: "speedup: 4",
	text: "128166400000000000,web,2,Write,107374186496,8192,300\r\n128166400020000000,web,2,Read,0,512,9\r\n" +
		"128166400010000000,web,2,Read,107374194688,4096,9\r\n",
	requests:  []string{"0s write web/2 107374186496 8192", "250ms read web/2 107374194688 4096", "500ms read web/2 0 512"},
	preloaded: []string{"web/2.chunk.25600 16384", "web/2 512"},
	notes:     []string{"response times"},
}, {
	name: "twitter",
	text: "7,n:a,3,0,1,get,0\n7,n:a,3,90,1,add,600\n7,n:b,3,50,2,gets,0\n7,n:b,3,5,2,append,0\n9,n:a,3,0,1,delete,0\n",
	requests: []string{"0s stat n:a 0 0", "250ms replace n:a 0 90", "500ms read n:b 0 50", "750ms write n:b 0 5",
		"2s delete n:a 0 0"},
	preloaded: []string{"n:b 50"},
	notes:     []string{"TTLs", "spread evenly"},
}, {
	name: "s3",
	text: accessLog(12, "REST.GET.OBJECT", "a", "206 - 100 5000") + accessLog(10, "REST.GET.BUCKET", "-", "200 - 900 -") +
		accessLog(11, "REST.PUT.OBJECT", "b", "200 - - 70") + accessLog(13, "REST.PUT.OBJECT", "c", "403 AccessDenied 243 -") +
		accessLog(13, "REST.GET.OBJECT", "c", "404 NoSuchKey 243 -") + accessLog(14, "REST.PUT.PART", "d", "200 - - 5242880") +
		accessLog(15, "REST.PUT.PART", "d", "200 - - 10") + accessLog(16, "BATCH.DELETE.OBJECT", "d", "204 - - -"),
	requests: []string{"0s replace pics/b 0 70", "1s read pics/a 0 100", "2s stat pics/c 0 0", "3s write pics/d 0 5242880",
		"4s write pics/d 5242880 10", "5s delete pics/d 0 5242890"},
	preloaded: []string{"pics/a 5000"},
	notes:     []string{"not replayed: 2 requests, such as REST.GET.BUCKET, status 403"},
}, {
	name: "named columns", keys: "trace_columns: {time: when, object: host+3, size: len, offset: at}, trace_time_unit: 1us",
	text:      "when,host,disk,op,at,len,pid\n1700000000000000,h,0,W,0,512,1\n1700000000000250,h,0,put,0,9,1\n",
	requests:  []string{"0s write h/0 0 512", "250µs replace h/0 0 9"},
	preloaded: []string{"h/0 512"},
	notes:     []string{"ignored columns: pid"},
}, {
	name: "numbered columns", keys: "trace_columns: {time: 5, operation: 2, object: 1, size: 4}",
	text:      "v,R,x,512,1.5\n",
	requests:  []string{"1.5s read v 0 512"},
	preloaded: []string{"v 512"},
	notes:     []string{"ignored columns: 3"},
}, {
	name: "columns between spaces", keys: "trace_columns: {time: 4, operation: 2, object: 1, size: 3}",
	text:      "Requests of last Monday\nv R 512 1.5\n",
	requests:  []string{"1.5s read v 0 512"},
	preloaded: []string{"v 512"},
}, {
	name:      "twitter with commas in keys",
	text:      "7,n:1,2,5,50,1,get,0\n8,n:b,3,9,1,set,60\n9,n:,3,x,6,9,1,set,60\n",
	requests:  []string{"0s read n:1,2 0 50", "1s replace n:b 0 9", "2s replace n:,3,x 0 9"},
	preloaded: []string{"n:1,2 50"},
}, {
	name:      "sizes as release 0.4 reads them",
	text:      "1,write,a,512.000\n2,write,b,4.096\n3,read,c,0\n",
	requests:  []string{"1s replace a 0 512", "2s replace b 0 4", "3s read c 0 0"},
	preloaded: []string{"c 4096"},
	notes:     []string{"such as 512.000 is read as a decimal point"},
}, {
	name:      "cloudphysics",
	text:      "version,time,op,size,lbn\n1,7000000,2a,512,8193\n1,7000000,28,4096,16\n1,7000001,35,0,0\n1,7000002,88,512,0\n",
	requests:  []string{"0s write disk 4194816 512", "500ms read disk 8192 4096", "2s read disk 0 512"},
	preloaded: []string{"disk.chunk.1 1024", "disk 12288"},
	notes:     []string{"read as cloudphysics: 3 requests", "such as SCSI command 0x35", "offset is in units of 512 bytes"},
}, {
	name: "cloudphysics without a header", text: "2,70,A,512,1\n",
	requests: []string{"0s write disk 512 512"}, preloaded: []string{"disk 1024"},
}, {
	name: "blocks as objects", keys: "trace_columns: {object: lbn}",
	text:     "version,time,op,size,lbn\n1,7000000,2a,512,9\n1,7000002,28,512,9\n",
	requests: []string{"0s replace 9 0 512", "2s read 9 0 512"},
	notes:    []string{"its clock starts at 1944h26m40s"},
}, {
	name: "sectors by their headings", text: "time,op,sectors,LBA\n7,0x2A,8,2\n8,0x35,0,0\n",
	requests: []string{"7s write disk 1024 4096"}, preloaded: []string{"disk 5120"},
	notes: []string{"one disk", "size is in units of 512", "due after 7s", "0x35"},
}, {
	name: "sectors as a unit", text: "time,op,name,size (sectors),offset_sectors,lba\n0,R,a,1,2,3\n",
	requests: []string{"0s read a 1024 512"}, preloaded: []string{"a 1536"},
}, {
	name: "given units", keys: "trace_columns: {size: 4*512, offset: 3 * 4KiB}", text: "0,28,3,2\n",
	requests: []string{"0s read disk 12288 1024"}, preloaded: []string{"disk 13312"},
}}

func TestTraceFormats(t *testing.T) {
	t.Parallel()
	for _, c := range traceCases {
		p, err := plan(t, "workload: {trace: t, "+c.keys+"}", c.text)
		if err != nil {
			t.Errorf("%s: %v", c.name, err)
			continue
		}
		var requests, preloaded []string
		for r := range p.Arrivals() {
			op := []string{"read", "write", "replace", "delete", "stat"}[r.Op]
			requests = append(requests, fmt.Sprintf("%v %s %s %d %d", r.Due, op, r.Object, r.Offset, r.Size))
		}
		for o := range p.Preloaded() {
			preloaded = append(preloaded, fmt.Sprint(o.Name, " ", o.Size))
		}
		if !slices.Equal(requests, c.requests) || !slices.Equal(preloaded, c.preloaded) {
			t.Errorf("%s: got %q after preloading %q", c.name, requests, preloaded)
		}
		for _, want := range c.notes {
			if !strings.Contains(strings.Join(p.Notes, "\n"), want) {
				t.Errorf("%s: %q is missing from %q", c.name, want, p.Notes)
			}
		}
	}
}

func TestTraceAndTheLengthOfTheRun(t *testing.T) {
	t.Parallel()
	const text = "0 REST.GET.OBJECT a 1\n9000 REST.GET.OBJECT b 1\n"
	for keys, text := range map[string]string{"": text, "trace_columns: {size: 4}": "0,read,a,1\n9,read,b,1\n"} {
		p, err := plan(t, "{seconds: 5, workload: {trace: t, "+keys+"}}", text)
		if err != nil || p.Objects != 1 || !strings.Contains(p.Notes[1], "the rest is not replayed") {
			t.Fatalf("got %+v, %v", p, err)
		}
		for r := range p.Arrivals() { // a run may outlast its seconds
			if r.Object != "a" {
				t.Errorf("%s is requested, but was not preloaded", r.Object)
			}
		}
	}
	if _, err := plan(t, "workload: {trace: t, warmup: 10s}", text); !strings.Contains(fmt.Sprint(err), "within the warmup") {
		t.Errorf("got %v", err)
	}
}

func TestLateClock(t *testing.T) {
	t.Parallel()
	const late = 90 * time.Second
	for _, tt := range []struct {
		keys, workload, first string
		want                  time.Duration
	}{
		{"", "", "90", late}, {"", "", "1h", 0}, {"", "speedup: 3600", "5633898", 0},
		{"seconds: 10,", "", "9", 9 * time.Second}, {"seconds: 10,", "", "10", 0}, {"seconds: 10,", "", "5633898", 0},
		{"seconds: 2m,", "warmup: 1m", "90", late}, {"seconds: 2m,", "speedup: 60", "5400", late},
		{"steps: [{at: 1s, do: wait}],", "", "90", late}, {"steps: [{at: 1s, do: wait}],", "", "3600", 0},
		{"steps: [{at: 2m, do: wait}],", "speedup: 60", "5400", late},
	} {
		p, err := plan(t, "{"+tt.keys+" workload: {trace: t, "+tt.workload+"}}", tt.first+",write,a,1\n")
		if err != nil || !strings.Contains(p.Notes[0], ": 1 request") {
			t.Fatalf("%+v: got %+v, %v", tt, p, err)
		}
		for r := range p.Arrivals() {
			if r.Due != tt.want {
				t.Errorf("%+v: the request is due at %v", tt, r.Due)
			}
		}
	}
}

// generated returns a Twitter trace with 1,000 objects and 1,000 requests a second, without keeping it in memory. Every
// 5,000th row is two seconds late.
func generated(rows int) Open {
	return func(string) (io.ReadCloser, error) {
		r, w := io.Pipe()
		go func() {
			b := bufio.NewWriter(w)
			for i := range rows {
				second := 2 + i/1000
				if i%5000 == 4999 {
					second -= 2
				}
				fmt.Fprintf(b, "%d,key%d,6,100,1,get,0\n", second, i%1000)
			}
			w.CloseWithError(b.Flush())
		}()
		return r, nil
	}
}

// TestLongTraceIsStreamed is not parallel, because it measures the heap.
func TestLongTraceIsStreamed(t *testing.T) {
	const rows = 10 * sortWindow
	p := &Plan{w: scenario.Workload{Trace: "t"}, pools: 1, open: generated(rows)}
	var heap []uint64
	n, last := 0, time.Duration(-1)
	for r, err := range p.Arrivals() {
		if n++; err != nil || r.Due <= last {
			t.Fatalf("request %d is due at %v, after %v: %v", n, r.Due, last, err)
		}
		if last = r.Due; n == rows/5 || n == rows*4/5 {
			var m runtime.MemStats
			runtime.GC()
			runtime.ReadMemStats(&m)
			heap = append(heap, m.HeapAlloc)
		}
	}
	if n != rows || heap[1] > heap[0]+rows*3/5*16 {
		t.Errorf("%d requests; the heap grew from %d to %d bytes", n, heap[0], heap[1])
	}
}

func FuzzTrace(f *testing.F) {
	f.Add("time;op;object;size\r\n1,5;read;\"a\";4K\n2026-01-01 00:00:00+01;w;b;1", uint8(0))
	for i, c := range traceCases {
		f.Add(c.text, uint8(i))
	}
	workloads := []scenario.Workload{
		{}, {TraceFormat: "msr", Speedup: 1}, {TraceFormat: "twitter"}, {TraceFormat: "s3"}, {TraceFormat: "ibm", TraceTimeUnit: time.Hour},
		{TraceColumns: scenario.TraceColumns{Time: "5", Object: "1+3", Offset: "at"}, TraceTimeUnit: 1},
		{TraceFormat: "cloudphysics"}, {TraceColumns: scenario.TraceColumns{Size: "4*512", Offset: "3*1T"}},
	}
	f.Fuzz(func(t *testing.T, text string, kind uint8) {
		p := &Plan{w: workloads[int(kind)%len(workloads)], pools: 1}
		p.w.Trace, p.open = "t", func(string) (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil }
		var last time.Duration
		s := &scan{Plan: p, index: make(map[string]int)}
		_, _ = p.readTrace(func(r *row) bool {
			for _, i := range []int{0, r.Chunks() - 1} {
				c := r.Chunk(i)
				if r.Due < last || c.Object == "" || len(c.Object) > store.MaxName || min(c.Offset, c.Size) < 0 || c.Offset+c.Size > chunkSize {
					t.Fatalf("after %v: %+v has the chunk %+v", last, r, c)
				}
				s.addChunk(r, i)
			}
			last = r.Due
			return true
		})
		for _, o := range p.traced {
			if o.Size < 1 || o.Size > chunkSize {
				t.Fatalf("it preloads %+v", o)
			}
		}
	})
}
