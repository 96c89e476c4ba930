//go:build !linux

package hostaddr

import "net/netip"

func temporaryAddrs() []netip.Addr { return nil }
