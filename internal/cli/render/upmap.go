package render

import (
	"fmt"
	"slices"
	"strings"

	"zeph/pkg/osdmap"
)

// UpmapLine returns a line that tells CRUSH's choice, raw, from the members of the up set that an upmap has put there.
// It returns "" if there are none.
func UpmapLine(raw, up []osdmap.OSDID) string {
	placed := namesExcept(up, raw)
	if placed == "" {
		return ""
	}
	return fmt.Sprintf("CRUSH chose %s; an upmap from the balancer or an operator brought in %s\n",
		namesExcept(raw, nil), placed)
}

func namesExcept(osds, except []osdmap.OSDID) string {
	var names []string
	for _, id := range osds {
		if id >= 0 && id != osdmap.NoOSD && !slices.Contains(except, id) {
			names = append(names, id.String())
		}
	}
	return strings.Join(names, ", ")
}
