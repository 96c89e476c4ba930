package hostaddr

import (
	"net/netip"
	"syscall"
	"unsafe"
)

// temporaryAddrs returns this machine's IPv6 addresses that are temporary, deprecated or duplicate, as far as the kernel
// tells.
func temporaryAddrs() (ips []netip.Addr) {
	const unstable = syscall.IFA_F_TEMPORARY | syscall.IFA_F_DEPRECATED | syscall.IFA_F_DADFAILED
	const flagsAt = unsafe.Offsetof(syscall.IfAddrmsg{}.Flags)
	table, _ := syscall.NetlinkRIB(syscall.RTM_GETADDR, syscall.AF_INET6)
	messages, _ := syscall.ParseNetlinkMessage(table)
	for _, m := range messages {
		if m.Header.Type != syscall.RTM_NEWADDR || m.Data[flagsAt]&unstable == 0 {
			continue
		}
		attributes, _ := syscall.ParseNetlinkRouteAttr(&m)
		for _, a := range attributes {
			if ip, ok := netip.AddrFromSlice(a.Value); ok && a.Attr.Type == syscall.IFA_ADDRESS {
				ips = append(ips, ip)
			}
		}
	}
	return ips
}
