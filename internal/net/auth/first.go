package auth

import "zeph/internal/core/caps"

// Names of the clients that are created with every new cluster that requires authentication.
const (
	AdminName     = "client.admin"         // has full access; the default client name
	BootstrapName = "client.bootstrap-osd" // may add OSDs
)

// FirstKeys returns the monitors' keyring for a new cluster: a new cluster key with the initial settings, and new keys
// and caps for the initial clients.
func FirstKeys(settings map[string]string) *Keyring {
	signer := NewClusterKey()
	ring := &Keyring{Entries: []Entry{{Name: MonName, Signer: signer, Settings: settings}}}
	for _, c := range []struct {
		name string
		caps map[caps.Service]string
	}{
		{AdminName, map[caps.Service]string{caps.Mon: "allow *", caps.OSD: "allow *"}},
		{BootstrapName, map[caps.Service]string{caps.Mon: "profile " + caps.ProfileBootstrap}},
	} {
		ring.Entries = append(ring.Entries, Entry{Name: c.name, Key: NewKey(), Cluster: []ClusterPublic{signer.Public()}, Caps: c.caps})
	}
	return ring
}
