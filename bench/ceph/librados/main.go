//go:build librados

// Librados is the benchmark's client for Ceph. It runs the job on its standard input; see package workload.
package main

// #cgo LDFLAGS: -lrados
// #include <rados/librados.h>
import "C"

import (
	"context"
	"fmt"
	"log"
	"os"
	"runtime"
	"syscall"
	"unsafe"

	"zeph/bench/ceph/workload"
)

func main() {
	log.SetFlags(0)
	if err := workload.Serve(context.Background(), os.Stdin, os.Stdout, connect); err != nil {
		log.Fatal(err)
	}
}

func connect(j workload.Job) (workload.Pool, error) {
	// A blocking C call holds its scheduler slot (P) until the Go runtime reclaims it, which delays other goroutines.
	// Give each worker its own P, so that this delay does not make Ceph look slower than it is.
	runtime.GOMAXPROCS(j.InFlight + 1)
	var cluster C.rados_t
	if err := check("create a client", C.rados_create(&cluster, nil)); err != nil {
		return nil, err
	}
	if err := check(j.Config, C.rados_conf_read_file(cluster, text(j.Config))); err != nil {
		return nil, err
	}
	if err := check("connect", C.rados_connect(cluster)); err != nil {
		return nil, err
	}
	var io C.rados_ioctx_t
	err := check(j.Pool, C.rados_ioctx_create(cluster, text(j.Pool), &io))
	return pool{io}, err
}

type pool struct{ io C.rados_ioctx_t }

func (p pool) Put(_ context.Context, name string, data []byte) error {
	return check("write", C.rados_write_full(p.io, text(name), chars(data), C.size_t(len(data))))
}

func (p pool) WriteAt(_ context.Context, name string, data []byte, offset int) error {
	return check("write", C.rados_write(p.io, text(name), chars(data), C.size_t(len(data)), C.uint64_t(offset)))
}

func (p pool) Get(_ context.Context, name string, buffer []byte) (int, error) {
	n := C.rados_read(p.io, text(name), chars(buffer), C.size_t(len(buffer)), 0)
	return int(n), check("read", n)
}

func (p pool) Remove(_ context.Context, name string) error {
	if result := C.rados_remove(p.io, text(name)); result != -C.int(syscall.ENOENT) {
		return check("remove", result)
	}
	return nil
}

func text(s string) *C.char { return chars([]byte(s + "\x00")) }

func chars(b []byte) *C.char { return (*C.char)(unsafe.Pointer(unsafe.SliceData(b))) }

// check converts librados's negative errno to an error.
func check(what string, result C.int) error {
	if result < 0 {
		return fmt.Errorf("%s: %w", what, syscall.Errno(-result))
	}
	return nil
}
