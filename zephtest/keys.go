package zephtest

import (
	"zeph/internal/core"
	"zeph/internal/core/caps"
	"zeph/internal/core/mon"
	"zeph/internal/net/auth"
	"zeph/internal/run/realtime"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Auth makes the cluster require authentication from all daemons and clients. Without this option, the cluster also
// serves clients that have no key.
func Auth() Option { return func(o *options) { o.strict = true } }

// keys holds a cluster's keys. The key of client.admin is in the cluster file.
type keys struct {
	signer auth.ClusterKey
	first  []mon.AuthEntity
	osds   map[osdmap.OSDID]auth.Key
}

// makeKeys generates the cluster key, and the keys of client.admin and of the initial OSDs.
func (c *Cluster) makeKeys(osds int) {
	c.keys = keys{signer: auth.NewClusterKey(), osds: make(map[osdmap.OSDID]auth.Key)}
	admin := auth.Entry{Name: "client.admin", Key: auth.NewKey(), Cluster: []auth.ClusterPublic{c.keys.signer.Public()}}
	c.file.Keys.Ring = &auth.Keyring{Entries: []auth.Entry{admin}}
	all := caps.Admin().String()
	c.keys.first = []mon.AuthEntity{{Name: admin.Name, Key: admin.Key.Text(), Mon: all, OSD: all}}
	for id := range osdmap.OSDID(osds) {
		c.keys.first = append(c.keys.first, mon.AuthEntity{Name: id.String(), Key: c.keys.ofOSD(id).Text(), Mon: "profile osd", OSD: all})
	}
}

// ofOSD returns an OSD's key, generating it if necessary.
func (k *keys) ofOSD(id osdmap.OSDID) auth.Key {
	key, ok := k.osds[id]
	if !ok {
		key = auth.NewKey()
		k.osds[id] = key
	}
	return key
}

// enroll registers the key of an OSD that is added after the cluster has started.
func (c *Cluster) enroll(id osdmap.OSDID) {
	c.t.Helper()
	if _, ok := c.keys.osds[id]; !ok {
		c.Command(nil, "osd enroll", client.Args{"osd": id.String(), "key": c.keys.ofOSD(id).Public().String()})
	}
}

// untilTold is a daemon's initial policy: every peer must authenticate until the daemon receives the cluster's policy.
var untilTold = core.Demand{Mons: true, OSDs: true, Clients: true}

// monAuth returns a monitor's keys, in the forms needed by its state machine (core) and its runtime (world).
func (k *keys) monAuth() (*mon.Auth, *realtime.Auth) {
	public := k.signer.Public()
	return &mon.Auth{Cluster: public.String(), ID: public.ID(), Sign: k.signer.Sign, Derive: k.signer.Derive, First: k.first},
		&realtime.Auth{Key: auth.NewKey(), Cluster: []auth.ClusterPublic{public}, Signer: k.signer, Demand: untilTold}
}

// osdAuth returns the keys of an OSD.
func (k *keys) osdAuth(id osdmap.OSDID) *realtime.Auth {
	return &realtime.Auth{Key: k.ofOSD(id), Cluster: []auth.ClusterPublic{k.signer.Public()}, Demand: untilTold}
}

// demands returns the settings that make a new cluster require authentication, or nil if the Auth option was not given.
func (o *options) demands() []wire.Setting {
	if !o.strict {
		return nil
	}
	return []wire.Setting{{Name: "auth_cluster_required", Value: "cephx"}, {Name: "auth_service_required", Value: "cephx"}}
}
