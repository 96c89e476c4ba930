// Lister prints the names of the objects in the pool demo, using only the API of release 0.1. After the first name it
// waits until its standard input is closed.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"

	"zeph/pkg/client"
)

func main() {
	ctx := context.Background()
	c, err := connect(ctx, os.Getenv("ZEPH_CLUSTER"), os.Args[1])
	check(err)
	defer c.Close()
	pool, err := c.Pool(ctx, "demo")
	check(err)
	for info, err := range pool.List(ctx, client.ListOptions{}) {
		check(err)
		fmt.Println(info.Name)
		io.Copy(io.Discard, os.Stdin)
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
