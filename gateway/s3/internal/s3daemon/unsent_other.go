//go:build !linux

package s3daemon

import "net"

func limitUnsent(l net.Listener) net.Listener { return l }
