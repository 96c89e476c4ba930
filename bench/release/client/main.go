// Command client is the client process of bench-release, which compiles it against each release's library.
//
// It reads a traffic.Job from its input, runs it on the cluster in ZEPH_CLUSTER, and prints true once it has started.
// When the input ends, it prints the traffic.Result. All three are JSON.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"runtime"

	"zeph/bench/release/traffic"
	"zeph/pkg/client"
)

func main() {
	// This ballast makes the garbage collector run as often as in the zeph command and the S3 gateway. They get it from
	// an internal package, whose path depends on the release.
	defer runtime.KeepAlive(make([]byte, 16<<20))
	if err := run(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, "client:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	var job traffic.Job
	if err := json.NewDecoder(os.Stdin).Decode(&job); err != nil {
		return fmt.Errorf("read the job: %w", err)
	}
	var generator traffic.Generator
	for _, streams := range job {
		c, err := client.Open(ctx)
		if err != nil {
			return err
		}
		defer c.Close()
		for _, s := range streams {
			if err := generator.Start(ctx, c, s); err != nil {
				return err
			}
		}
	}
	fmt.Println(true)
	if _, err := io.Copy(io.Discard, os.Stdin); err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(generator.Stop())
}
