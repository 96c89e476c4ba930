// Command image is the only binary of the container image. It runs as zeph-s3 or zeph-kube when invoked under that
// name, and otherwise as zeph. Separate binaries would each contain the Go runtime, the client and the HTTP stack.
package main

import (
	"os"
	"path/filepath"

	"zeph/gateway/s3/internal/s3daemon"
	"zeph/internal/cli"
	"zeph/internal/helm"
)

func main() {
	switch filepath.Base(os.Args[0]) {
	case "zeph-s3":
		os.Exit(s3daemon.Main())
	case "zeph-kube":
		os.Exit(helm.Main())
	}
	os.Exit(cli.Main())
}
