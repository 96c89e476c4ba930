package client_test

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"strings"
	"time"

	"zeph/pkg/client"
)

// Read part of an object.
func ExamplePool_Open() {
	pool, done := exampleCluster()
	defer done()
	ctx := context.Background()

	if _, err := pool.Put(ctx, "hello", strings.NewReader("Hello, Zeph!"), client.PutOptions{}); err != nil {
		panic(err)
	}
	f, err := pool.Open(ctx, "hello")
	if err != nil {
		panic(err)
	}
	defer f.Close()
	if _, err := f.Seek(-5, io.SeekEnd); err != nil {
		panic(err)
	}
	tail, err := io.ReadAll(f)
	fmt.Printf("%s %v\n", tail, err)

	_, err = pool.Open(ctx, "missing")
	fmt.Println(errors.Is(err, fs.ErrNotExist), errors.Is(err, client.ErrNotFound))
	// Output:
	// Zeph! <nil>
	// true true
}

// Stream a zip archive into an object, and read one file from it without downloading the rest.
func ExamplePool_Create() {
	pool, done := exampleCluster()
	defer done()
	ctx := context.Background()

	w, err := pool.Create(ctx, "notes.zip", client.PutOptions{})
	if err != nil {
		panic(err)
	}
	defer w.Abort() // does nothing after Close
	archive := zip.NewWriter(w)
	note, err := archive.Create("monday.txt")
	if err != nil {
		panic(err)
	}
	fmt.Fprint(note, "Replace the disk.")
	if err := archive.Close(); err != nil {
		panic(err)
	}
	_, err = pool.Stat(ctx, "notes.zip")
	fmt.Println("before Close:", err)
	if err := w.Close(); err != nil {
		panic(err)
	}

	f, err := pool.Open(ctx, "notes.zip")
	if err != nil {
		panic(err)
	}
	defer f.Close()
	files, err := zip.NewReader(f, int64(f.Info().Size))
	if err != nil {
		panic(err)
	}
	text, err := fs.ReadFile(files, "monday.txt")
	fmt.Printf("%s %v\n", text, err)
	// Output:
	// before Close: stat demo/notes.zip: not found
	// Replace the disk. <nil>
}

// Walk a pool, and serve it over HTTP with support for range requests.
func ExamplePool_FS() {
	pool, done := exampleCluster()
	defer done()
	ctx := context.Background()

	for _, name := range []string{"fruit/apple", "fruit/pear", "oak"} {
		if _, err := pool.Put(ctx, name, strings.NewReader("This is "+name), client.PutOptions{}); err != nil {
			panic(err)
		}
	}
	err := fs.WalkDir(pool.FS(ctx), "fruit", func(name string, _ fs.DirEntry, err error) error {
		fmt.Println(name)
		return err
	})
	if err != nil {
		panic(err)
	}

	server := http.FileServerFS(pool.FS(ctx))
	request, response := httptest.NewRequest("GET", "/fruit/pear", nil), httptest.NewRecorder()
	request.Header.Set("Range", "bytes=8-12")
	server.ServeHTTP(response, request)
	fmt.Println(response.Code, response.Header().Get("Content-Range"), response.Body)
	// Output:
	// fruit
	// fruit/apple
	// fruit/pear
	// 206 bytes 8-12/18 fruit
}

// Put returns at its deadline even if its input stalls.
func ExamplePool_Put_deadline() {
	pool, done := exampleCluster()
	defer done()

	stalled, _ := io.Pipe()
	defer stalled.Close() // unblocks the Read that is still pending after Put returns
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Millisecond)
	defer cancel()
	_, err := pool.Put(ctx, "upload", stalled, client.PutOptions{})
	fmt.Println(errors.Is(err, context.DeadlineExceeded))
	// Output: true
}

// Put returns the object's modification time.
func ExamplePool_Put_modified() {
	pool, done := exampleCluster()
	defer done()
	ctx := context.Background()

	stored, err := pool.Put(ctx, "hello", strings.NewReader("Hello, Zeph!"), client.PutOptions{})
	if err != nil {
		panic(err)
	}
	found, err := pool.Stat(ctx, "hello")
	fmt.Println(stored.Modified.Equal(found.Modified), err)
	// Output: true <nil>
}

// Create a pool and use it.
func ExampleClient_CreatePool() {
	demo, done := exampleCluster()
	defer done()
	c, ctx := demo.Client(), context.Background()

	pool, err := c.CreatePool(ctx, "photos", client.PoolOptions{Size: 2, PGNum: 4})
	if err != nil {
		panic(err)
	}
	info, err := pool.Put(ctx, "cat.jpg", strings.NewReader("meow"), client.PutOptions{})
	fmt.Println(info.Size, err)

	_, err = c.CreatePool(ctx, "photos", client.PoolOptions{})
	fmt.Println(errors.Is(err, fs.ErrExist))
	// Output:
	// 4 <nil>
	// true
}

// Remove a pool with all of its objects.
func ExampleClient_RemovePool() {
	pool, done := exampleCluster()
	defer done()
	ctx := context.Background()

	if err := pool.Client().RemovePool(ctx, "demo"); err != nil {
		panic(err)
	}
	_, err := pool.Stat(ctx, "hello")
	fmt.Println(errors.Is(err, client.ErrNoPool))
	// Output: true
}
