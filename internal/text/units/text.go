package units

import (
	"fmt"
	"time"
)

// SizeText formats a number of bytes for display, such as 1.5 GiB. ParseSize accepts the result.
func SizeText(n uint64) string {
	if n < 1024 {
		return fmt.Sprintf("%d B", n)
	}
	x, unit := float64(n)/1024, 0
	for ; x >= 999.5 && unit < len(prefixes)-1; unit++ {
		x /= 1024
	}
	if x < 10 {
		return fmt.Sprintf("%.1f %ciB", x, prefixes[unit])
	}
	return fmt.Sprintf("%.0f %ciB", x, prefixes[unit])
}

// SecondsText formats a duration in its two largest units.
func SecondsText(n int64) string {
	switch {
	case n < 0:
		return "unknown"
	case n < 120:
		return fmt.Sprintf("%d s", n)
	case n < 7200:
		return fmt.Sprintf("%d min %d s", n/60, n%60)
	case n < 48*3600:
		return fmt.Sprintf("%d h %d min", n/3600, n/60%60)
	}
	return fmt.Sprintf("%d d %d h", n/86400, n/3600%24)
}

// TenthsText formats a duration in seconds with one decimal, such as 2.1 s.
func TenthsText(d time.Duration) string {
	n := d / (100 * time.Millisecond)
	return fmt.Sprintf("%d.%d s", n/10, n%10)
}

// CountText returns a number with its noun, such as "1 osd" or "2 osds".
func CountText(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}
