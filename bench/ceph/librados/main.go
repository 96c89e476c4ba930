//go:build librados

// Librados runs the zeph bench workload against Ceph, using the same load generator and the same JSON fields.
//
//	librados CONF POOL write|overwrite|read|remove BYTES THREADS OBJECTS SECONDS
//
// The write mode creates the objects and then overwrites them at random; the read mode creates them and then reads them
// at random. The overwrite mode creates objects of 1 MiB, and then writes BYTES at random aligned offsets. All three
// leave the objects in place, and the remove mode deletes them.
package main

// #cgo LDFLAGS: -lrados
// #include <rados/librados.h>
import "C"

import (
	"context"
	crand "crypto/rand"
	"encoding/json"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"runtime"
	"strings"
	"syscall"
	"time"
	"unsafe"

	"zeph/internal/loadgen"
)

func main() {
	log.SetFlags(0)
	var size, threads, objects int
	var seconds float64
	if len(os.Args) != 8 {
		log.Fatal("usage: librados CONF POOL write|overwrite|read|remove BYTES THREADS OBJECTS SECONDS")
	}
	_, err := fmt.Sscan(strings.Join(os.Args[4:], " "), &size, &threads, &objects, &seconds)
	must(err)
	// A blocking C call holds its scheduler slot (P) until the Go runtime reclaims it, which delays other goroutines.
	// Give each worker its own P, so that this delay does not make Ceph look slower than it is.
	runtime.GOMAXPROCS(threads + 1)

	ctx, operation, pool := context.Background(), os.Args[3], connect(os.Args[1], os.Args[2])
	data, side := make([]byte, size), operation
	if operation == "overwrite" {
		data, side = make([]byte, 1<<20), "write"
	}
	crand.Read(data)
	write := func(_ context.Context, i int) error {
		return check("write", C.rados_write_full(pool, name(i), chars(data), C.size_t(len(data))))
	}
	load := loadgen.Load{Workers: threads}
	switch operation {
	case "write":
		load.Op = func(ctx context.Context, _, n int) error {
			if n >= objects {
				n = rand.IntN(objects)
			}
			return write(ctx, n)
		}
	case "overwrite":
		must(loadgen.Each(ctx, threads, objects, write))
		load.Op = func(context.Context, int, int) error {
			offset := C.uint64_t(rand.IntN(len(data)/size) * size)
			return check("write", C.rados_write(pool, name(rand.IntN(objects)), chars(data), C.size_t(size), offset))
		}
	case "read":
		must(loadgen.Each(ctx, threads, objects, write))
		buffers := make([]byte, threads*size)
		load.Op = func(_ context.Context, worker, _ int) error {
			n := C.rados_read(pool, name(rand.IntN(objects)), chars(buffers[worker*size:]), C.size_t(size), 0)
			if n >= 0 && int(n) != size {
				return fmt.Errorf("read %d bytes of %d", n, size)
			}
			return check("read", n)
		}
	case "remove":
		must(loadgen.Each(ctx, threads, objects, func(_ context.Context, i int) error {
			C.rados_remove(pool, name(i)) // errors are ignored: a short run may not have created every object
			return nil
		}))
		return
	default:
		log.Fatalf("unknown operation %q: expected write, overwrite, read or remove", operation)
	}
	r := load.Run(ctx, time.Duration(seconds*float64(time.Second)))
	must(r.Err())
	must(json.NewEncoder(os.Stdout).Encode(map[string]any{"seconds": r.Elapsed.Seconds(), side: map[string]any{
		"ops": r.Latency.Count(), "ops_per_second": r.Rate(),
		"p50_us": r.Latency.Percentile(50).Microseconds(), "p99_us": r.Latency.Percentile(99).Microseconds(),
	}}))
}

func connect(conf, pool string) (io C.rados_ioctx_t) {
	var cluster C.rados_t
	must(check("create a client", C.rados_create(&cluster, nil)))
	must(check(conf, C.rados_conf_read_file(cluster, C.CString(conf))))
	must(check("connect", C.rados_connect(cluster)))
	must(check(pool, C.rados_ioctx_create(cluster, C.CString(pool), &io)))
	return io
}

func name(i int) *C.char { return chars(fmt.Appendf(nil, "bench-%d\x00", i)) }

func chars(b []byte) *C.char { return (*C.char)(unsafe.Pointer(unsafe.SliceData(b))) }

// check converts librados's negative errno to an error.
func check(what string, result C.int) error {
	if result < 0 {
		return fmt.Errorf("%s: %w", what, syscall.Errno(-result))
	}
	return nil
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
