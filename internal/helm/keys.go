package helm

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/core/caps"
	"zeph/internal/net/auth"
	"zeph/internal/run/moncache"
	"zeph/internal/run/realtime"
)

// clusterFile is the name of the cluster file in every Secret that has a keyring.
const clusterFile = "zeph.yaml"

// chartClients are the clients that the chart needs in addition to client.admin and client.bootstrap-osd.
var chartClients = []auth.Entry{
	{Name: "client.init-osd", Caps: map[caps.Service]string{
		caps.Mon: `allow r, allow command "osd replace", ` +
			`allow command "crush move", allow command "crush rm", allow command "crush set"`,
	}},
	{Name: "client.s3", Caps: map[caps.Service]string{
		caps.Mon: `allow r, allow command "pool create"`, caps.OSD: "allow rw pool=s3",
	}},
	{Name: "client.web", Caps: map[caps.Service]string{caps.Mon: "allow r"}},
}

// ensureKeys creates the Secrets that are missing, and returns the cluster file with the key of client.admin. The
// monitors' Secret is created first and the other keyrings are derived from it, so an interrupted run cannot leave
// mismatched keys. The Secrets do not belong to the Helm release, which is why they survive an uninstall.
func (r *release) ensureKeys(ctx context.Context) (*realtime.Cluster, error) {
	data, err := r.ensureSecret(ctx, "mon", func() (map[string][]byte, error) { return r.newCluster(ctx) })
	if err != nil {
		return nil, err
	}
	cluster, err := realtime.ParseCluster(data[clusterFile])
	if err != nil {
		return nil, fmt.Errorf("the Secret %s-mon: %s: %w", r.name, clusterFile, err)
	}
	if len(cluster.Mons) != r.mons {
		return nil, fmt.Errorf("the number of monitors cannot change from %d to %d: set mon.replicas=%[1]d",
			len(cluster.Mons), r.mons)
	}
	first, err := auth.ParseKeyring(data[realtime.KeyringOf(clusterFile, auth.MonName)])
	if err != nil {
		return nil, fmt.Errorf("the Secret %s-mon: %w", r.name, err)
	}
	for _, e := range first.Entries {
		role, isClient := strings.CutPrefix(e.Name, "client.")
		if !isClient {
			continue
		}
		file, ring := realtime.KeyringOf(clusterFile, e.Name), auth.Keyring{Entries: []auth.Entry{e}}
		current, err := r.ensureSecret(ctx, role, func() (map[string][]byte, error) {
			return map[string][]byte{clusterFile: data[clusterFile], file: ring.Encode()}, nil
		})
		if err != nil {
			return nil, err
		}
		if e.Name == auth.AdminName { // use the key in the Secret, because the operator may have rotated it
			if cluster.Keys.Ring, err = auth.ParseKeyring(current[file]); err != nil {
				return nil, fmt.Errorf("the Secret %s-admin: %w", r.name, err)
			}
		}
	}
	if cluster.Keys.Ring == nil {
		return nil, fmt.Errorf("the Secret %s-mon has no keyring with %s: restore it", r.name, auth.AdminName)
	}
	return cluster, r.ensureS3Root(ctx, data)
}

// The keys of the S3 root credentials, in their own Secret and in the monitors' copy.
const (
	accessKey = "AWS_ACCESS_KEY_ID"
	secretKey = "AWS_SECRET_ACCESS_KEY"
)

// ensureS3Root creates the Secret with the S3 root credentials if it is missing. It keeps a copy of them in the
// monitors' Secret, whose content is mon, so that restoring that Secret alone brings them back.
func (r *release) ensureS3Root(ctx context.Context, mon map[string][]byte) error {
	credentials := func(from map[string][]byte) map[string][]byte {
		return map[string][]byte{accessKey: from[accessKey], secretKey: from[secretKey]}
	}
	current, err := r.ensureSecret(ctx, "s3-root", func() (map[string][]byte, error) {
		if len(mon[accessKey]) > 0 && len(mon[secretKey]) > 0 {
			return credentials(mon), nil
		}
		return map[string][]byte{accessKey: []byte(rand.Text()[:20]), secretKey: []byte(rand.Text())}, nil
	})
	if err != nil || maps.EqualFunc(credentials(current), credentials(mon), bytes.Equal) {
		return err
	}
	patch := map[string]any{"data": credentials(current)}
	if err := r.api.do(ctx, http.MethodPatch, r.api.path("secrets/"+r.name+"-mon"), patch, nil); err != nil {
		// The cluster works without the copy. The Secret may be immutable, or an older chart may not allow the patch.
		r.log.Warn("cannot copy the S3 root credentials; also back up the Secret "+r.name+"-s3-root", "err", err)
	}
	return nil
}

// ensureSecret returns the contents of the release's Secret for a role. If the Secret does not exist, ensureSecret
// creates it from the result of generate.
func (r *release) ensureSecret(ctx context.Context, role string,
	generate func() (map[string][]byte, error)) (map[string][]byte, error) {
	name := r.name + "-" + role
	s, err := find[secret](ctx, r.api, r.api.path("secrets/"+name))
	if err != nil {
		return nil, err
	}
	if s != nil {
		return s.Data, nil
	}
	s = &secret{Metadata: metadata{Name: name, Labels: map[string]string{clusterLabel: r.name}}}
	if s.Data, err = generate(); err != nil {
		return nil, err
	}
	r.log.Info("creating a Secret", "name", name)
	return s.Data, r.api.do(ctx, http.MethodPost, r.api.path("secrets"), s, nil)
}

// newCluster returns the cluster file and the monitors' keyring of a new cluster.
func (r *release) newCluster(ctx context.Context) (map[string][]byte, error) {
	if err := r.checkNoData(ctx); err != nil {
		return nil, err
	}
	cluster := realtime.Cluster{FSID: realtime.NewFSID(true)}
	for i := range r.mons {
		// The pod's DNS search path supplies the cluster domain.
		m, err := moncache.At(strconv.Itoa(i), fmt.Sprintf("%s-mon-%d.%s.svc", r.name, i, r.api.namespace))
		if err != nil {
			return nil, err
		}
		m.Store = realtime.NewUUID()
		cluster.Mons = append(cluster.Mons, m)
	}
	ring := auth.FirstKeys(realtime.StrictSettings())
	mon, _ := ring.Entry(auth.MonName)
	for _, e := range chartClients {
		e.Key, e.Cluster = auth.NewKey(), []auth.ClusterPublic{mon.Signer.Public()}
		ring.Entries = append(ring.Entries, e)
	}
	return map[string][]byte{
		clusterFile: cluster.Encode(), realtime.KeyringOf(clusterFile, auth.MonName): ring.Encode(),
	}, nil
}

// checkNoData returns an error if the release's volumes may hold an existing cluster, because newly generated keys
// would not work with it. Unused claims are allowed, because "helm template | kubectl apply" creates them at the same
// time as this hook.
func (r *release) checkNoData(ctx context.Context) error {
	claims, err := r.api.claims(ctx, clusterLabel+"="+r.name)
	claims = slices.DeleteFunc(claims, volumeClaim.neverBound)
	if err != nil || len(claims) == 0 {
		return err
	}
	set, err := find[statefulSet](ctx, r.api, r.api.setPath(r.name+"-mon"))
	if err != nil {
		return err
	}
	predatesSet := func(claim volumeClaim) bool { return claim.Created.Before(set.Metadata.Created) }
	if set != nil && set.Status.ReadyReplicas == 0 && !slices.ContainsFunc(claims, predatesSet) {
		return nil
	}
	return fmt.Errorf("the volume claim %s exists, but the Secret %s-mon with its cluster's keys does not: restore the "+
		"Secret, or discard the data with: kubectl delete pvc,secret -n %s -l %s=%[2]s",
		claims[0].Name, r.name, r.api.namespace, clusterLabel)
}
