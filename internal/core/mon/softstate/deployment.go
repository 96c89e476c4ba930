package softstate

import (
	"fmt"
	"regexp"

	"zeph/pkg/osdmap"
)

// The values of Self.Deployment, which selects the commands that advice names. If it is empty,
// advice covers systemd and labs.
const (
	Compose    = "compose"    // docker-compose.yml
	Kubernetes = "kubernetes" // the Helm chart
)

// ExtraOSDs is the Compose service whose containers run all OSDs that have no service of their own.
const ExtraOSDs = "osd-extra"

// namedHost matches the CRUSH hosts that docker-compose.yml sets. An extra OSD's host is named after its container.
var namedHost = regexp.MustCompile(`^h[0-9]+$`)

// ComposeService returns the Compose service that runs an OSD, given the OSD's CRUSH host.
func ComposeService(id osdmap.OSDID, host string) string {
	if !namedHost.MatchString(host) {
		return ExtraOSDs
	}
	return fmt.Sprintf("%s-osd-%d", host, int32(id))
}

// SpareHost is the host that docker-compose.yml starts only with the profile of the same name.
const SpareHost = "h4"
