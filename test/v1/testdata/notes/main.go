// Notes is a typical client program written for release 0.1.
//
//	notes CLUSTER-FILE POOL NAMESPACE
//
// It performs rounds of writes and reads on the pool until its standard input is closed, and then prints the number of
// rounds completed. It exits with status 1 if an operation fails or a read differs from what was stored.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"time"
)

func main() {
	log.SetFlags(log.Ltime | log.Lmicroseconds)
	if len(os.Args) != 4 {
		log.Fatal("usage: notes CLUSTER-FILE POOL NAMESPACE")
	}
	ctx := context.Background()
	c, err := connect(ctx, os.Args[1], "")
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	pool, err := c.Pool(ctx, os.Args[2])
	if err == nil {
		pool, err = pool.Namespace(os.Args[3])
	}
	if err != nil {
		log.Fatal(err)
	}
	end := make(chan struct{})
	go func() {
		io.Copy(io.Discard, os.Stdin)
		close(end)
	}()
	pause := time.NewTicker(5 * time.Millisecond)
	for round := 0; ; round++ {
		select {
		case <-end:
			fmt.Println(round)
			return
		case <-pause.C:
		}
		began := time.Now()
		if err := write(ctx, pool, round); err != nil {
			log.Fatalf("round %d, after %v: %v", round, time.Since(began), err)
		}
	}
}
