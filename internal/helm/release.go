package helm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/cli/app"
	"zeph/internal/core/compat"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

// release is one installation of the chart, as its values describe it.
type release struct {
	name       string // prefix of the names of its objects
	helmName   string // its name in Helm, for advice; empty if the chart does not pass it
	mons, osds int
	zones      bool // the failure domain is the zone

	api  *api
	open openFunc
	log  *slog.Logger
}

// prepare creates the release's missing Secrets, and brings the number of OSDs in line with the values.
func (r *release) prepare(ctx context.Context) error {
	cluster, err := r.ensureKeys(ctx)
	if err != nil {
		return err
	}
	admin := client.OpenOptions{Config: client.Config{Cluster: cluster}}
	if err := r.checkVersions(ctx, admin); err != nil {
		return err
	}
	if err := r.leaveZones(ctx, admin); err != nil {
		return err
	}
	return r.resize(ctx, admin)
}

// checkVersions rejects an upgrade from a release that is too old, before Helm replaces a pod. A cluster that does not
// reply passes, because an upgrade may be the way to repair it, and the daemons check each other too.
func (r *release) checkVersions(ctx context.Context, admin client.OpenOptions) error {
	set, err := find[statefulSet](ctx, r.api, r.api.setPath(r.name+"-mon"))
	if err != nil || set == nil {
		return err
	}
	admin.Timeout = requestTimeout
	c, err := r.open(ctx, func(to *client.OpenOptions) { *to = admin })
	if err == nil {
		defer c.Close()
		err = checkDaemons(ctx, app.ClusterConnection{Client: c})
	}
	if errors.Is(err, compat.ErrTooOld) {
		return fmt.Errorf("no pod was replaced, because the cluster has daemons that are %w: upgrade to the chart and "+
			"image of 0.13 first, wait until every pod runs it, and then repeat this upgrade", compat.ErrTooOld)
	}
	if err != nil {
		r.log.Warn("cannot check which release the cluster runs; it must be 0.13 or later", "err", err)
	}
	return nil
}

// release012 matches the software text of release 0.12. The builder of an image can replace the version, but the commit
// then still follows it.
var release012 = regexp.MustCompile(`^\S+ (v?0\.12\.0\b|\S*\+0b7d578f)`)

// checkDaemons returns an error if a running daemon is too old. The monitor that has replied is not, but monitors of
// 0.13 accept daemons of 0.12. The lists have no protocol numbers, so only the software text shows those.
func checkDaemons(ctx context.Context, c app.Commander) error {
	list, err := app.Ask[status.OSDList](ctx, c, "osd ls", nil)
	if err != nil {
		return err
	}
	mons, err := app.Ask[status.MonList](ctx, c, "mon ls", nil)
	if err != nil {
		return err
	}
	var running []string
	for _, m := range mons.Mons {
		running = append(running, m.Software)
	}
	for _, o := range list.OSDs {
		if o.Up {
			running = append(running, strings.Replace(o.Software, "zeph-osd", "zeph-mon", 1))
		}
	}
	running = slices.DeleteFunc(running, func(software string) bool { return software == "" })
	isOneImage := len(slices.Compact(running)) == 1 // it is then as good as that monitor, whatever its version says
	if !isOneImage && slices.ContainsFunc(running, release012.MatchString) {
		return compat.ErrTooOld
	}
	return nil
}

// withUninstallAdvice completes the advice in an error of prepare. Helm records an install that a hook has rejected,
// and does not install under that name again.
func (r *release) withUninstallAdvice(ctx context.Context, cause error) error {
	if cause == nil {
		return nil
	}
	set, err := find[statefulSet](ctx, r.api, r.api.setPath(r.name+"-mon"))
	if err != nil || set != nil {
		return cause
	}
	return fmt.Errorf("%w; before you install again, remove the failed release, which keeps the volume claims and "+
		"Secrets: helm uninstall %s -n %s", cause, cmp.Or(r.helmName, "RELEASE"), r.api.namespace)
}

// leaveZones switches the default CRUSH rule back to hosts when an upgrade turns off failureDomain=zone. This must
// happen before the pods restart, because they may then be scheduled into too few zones for the old rule.
func (r *release) leaveZones(ctx context.Context, admin client.OpenOptions) error {
	set, err := find[statefulSet](ctx, r.api, r.api.setPath(r.name+"-osd"))
	if err != nil || set == nil || r.zones || set.Metadata.Annotations["zeph/failure-domain"] != "zone" {
		return err
	}
	c, err := connect(ctx, r.log, r.open, admin)
	if err != nil {
		return err
	}
	defer c.Close()
	return new(goal).reach(ctx, c, r.log)
}

// clusterLabel is set on every object of the release. Its value is the release's name prefix.
const clusterLabel = "zeph/cluster"

// claims returns the volume claims of the component "mon" or "osd", keyed by the ordinal of their pod.
func (r *release) claims(ctx context.Context, component string) (map[int]volumeClaim, error) {
	all, err := r.api.claims(ctx, clusterLabel+"="+r.name)
	byOrdinal := make(map[int]volumeClaim)
	for _, claim := range all {
		if text, ok := strings.CutPrefix(claim.Name, "data-"+r.name+"-"+component+"-"); ok {
			if n, err := strconv.Atoi(text); err == nil {
				byOrdinal[n] = claim
			}
		}
	}
	return byOrdinal, err
}
