package helm

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"zeph/internal/cli/app"
	"zeph/internal/cli/whatif"
	"zeph/internal/core/mon/softstate"
	"zeph/internal/net/monpoll"
	"zeph/pkg/client"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// weightAnnotation is set on the volume claim of an OSD that is being drained. It holds the OSD's previous CRUSH
// weight, so that a scale-down can be canceled.
const weightAnnotation = "zeph/crush-weight"

// drainedAnnotation is set on a volume claim once the monitors have confirmed that no PG needs its OSD. Only such a
// claim is deleted: an OSD can also be missing from the map because the monitors were restored from an old state.
const drainedAnnotation = "zeph/drained"

// retainedAnnotation is set on a volume claim that a scale-down has kept because the monitors do not know its OSD. The
// claim no longer counts as an OSD of the release, so it does not block a reinstall.
const retainedAnnotation = "zeph/retained"

// resize changes the number of OSD pods to r.osds. Surplus OSDs are drained before their pods stop, and their volume
// claims are deleted last. It connects to the cluster only if it has OSDs to drain or restore, so that a broken cluster
// can still be upgraded.
func (r *release) resize(ctx context.Context, admin client.OpenOptions) error {
	set, err := find[statefulSet](ctx, r.api, r.api.setPath(r.name+"-osd"))
	if err != nil {
		return err
	}
	claims, err := r.claims(ctx, "osd")
	if err != nil {
		return err
	}
	had, interrupted := 0, false
	for n, claim := range claims {
		retained := claim.Annotations[retainedAnnotation] != ""
		hasPod := n < r.osds || (set != nil && n < set.Spec.Replicas)
		if retained && hasPod {
			retained = false
			if err := r.annotate(ctx, osdmap.OSDID(n), map[string]*string{retainedAnnotation: nil}); err != nil {
				return err
			}
		}
		// An install leaves a claim without a volume to the next upgrade, which can ask the monitors about its OSD.
		postponed := set == nil && claim.neverBound()
		if claim.Deleted.IsZero() && !retained && !postponed {
			had, interrupted = max(had, n+1), interrupted || isScalingDown(claim)
		}
	}
	if set == nil {
		if had > r.osds {
			return fmt.Errorf("there are volume claims for %d OSDs, but osd.replicas is %d: install with "+
				"osd.replicas=%[1]d, and then scale down with helm upgrade, which drains them; or delete the claims "+
				"of pods that never ran", had, r.osds)
		}
		return nil
	}
	if had = max(had, set.Spec.Replicas); had <= r.osds && !interrupted {
		return r.scale(ctx, set)
	}

	c, err := connect(ctx, r.log, r.open, admin)
	if err != nil {
		return err
	}
	defer c.Close()
	s := shrink{release: r, c: c, claims: claims}
	for n := r.osds; n < had; n++ {
		s.surplus = append(s.surplus, osdmap.OSDID(n))
	}
	for _, step := range []func() error{
		func() error { return s.restore(ctx) },
		func() error { return s.drain(ctx) },
		func() error { return r.scale(ctx, set) },
		func() error { return s.remove(ctx) },
	} {
		if err := await(ctx, r.log, step); err != nil {
			return err
		}
	}
	return nil
}

// isScalingDown reports whether a hook has started to remove a claim's OSD.
func isScalingDown(claim volumeClaim) bool {
	return claim.Annotations[weightAnnotation] != "" || claim.Annotations[drainedAnnotation] != ""
}

// scale sets the number of OSD pods. This cannot be left to Helm, because the admission policy allows only this hook to
// scale down. Helm's server-side apply also fails with a conflict if kubectl scale last set the replica count.
func (r *release) scale(ctx context.Context, set *statefulSet) error {
	if set.Spec.Replicas == r.osds {
		return nil
	}
	r.log.Info("scaling the OSDs", "from", set.Spec.Replicas, "to", r.osds)
	patch := map[string]any{"spec": map[string]int{"replicas": r.osds}}
	return r.api.do(ctx, http.MethodPatch, r.api.setPath(set.Metadata.Name)+"/scale", patch, nil)
}

// shrink holds the state of a scale-down. Each of its steps is repeated until it succeeds.
type shrink struct {
	*release
	c       app.Commander
	claims  map[int]volumeClaim // the OSDs' volume claims when the hook started
	surplus []osdmap.OSDID
}

// restore undoes a canceled scale-down: it restores the CRUSH weight of OSDs that an earlier hook started to drain but
// that are no longer surplus.
func (s *shrink) restore(ctx context.Context) error {
	m, err := s.c.Map(ctx)
	if err != nil {
		return err
	}
	for _, n := range slices.Sorted(maps.Keys(s.claims)) {
		id, weight := osdmap.OSDID(n), s.claims[n].Annotations[weightAnnotation]
		switch {
		case n >= s.osds || !isScalingDown(s.claims[n]):
			continue
		case !m.Exists(id): // the OSD was already removed, so its store cannot boot again
			err = s.deleteClaim(ctx, id, s.claims[n])
		default:
			if weight != "" {
				err = change(ctx, s.c, s.log, "crush weight", app.Arguments{"name": id.String(), "weight": weight})
			}
			if err == nil {
				err = s.annotate(ctx, id, map[string]*string{weightAnnotation: nil, drainedAnnotation: nil})
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// drain moves the data off the surplus OSDs, and returns an error until no PG needs them. The error is permanent if the
// other OSDs cannot take the data.
func (s *shrink) drain(ctx context.Context) error {
	m, err := s.c.Map(ctx)
	if err != nil {
		return err
	}
	ids := s.existing(m)
	if len(ids) == 0 {
		return nil
	}
	weighted := slices.DeleteFunc(slices.Clone(ids), func(id osdmap.OSDID) bool { return weightOf(m, id) == 0 })
	if len(weighted) > 0 {
		why, next, err := whatif.DrainObstacle(ctx, s.c, m, weighted)
		if err != nil {
			return err
		}
		if why != "" {
			return permanent{fmt.Errorf("cannot scale down to %d OSDs: %s; %s", s.osds, why, next)}
		}
		for _, id := range weighted {
			if err := s.annotate(ctx, id, map[string]*string{weightAnnotation: new(weightOf(m, id).String())}); err != nil {
				return err
			}
		}
		if err := change(ctx, s.c, s.log, "osd drain", idsArgument(weighted)); err != nil {
			return err
		}
	}
	r, err := app.Ask[status.SafeToDestroy](monpoll.Watching(ctx), s.c, "osd safe-to-destroy", idsArgument(ids))
	switch {
	case err != nil || r.Safe:
		return err
	case r.Unknown != "":
		return errors.New(r.Unknown)
	}
	return fmt.Errorf("draining: about %d PGs to go; for details, run zeph status", len(r.Bad))
}

// remove removes the surplus OSDs from the cluster once they have stopped, and deletes their volume claims.
func (s *shrink) remove(ctx context.Context) error {
	// Drain again, because a pod that was still starting may have booted its OSD since the first drain.
	if err := s.drain(ctx); err != nil {
		return err
	}
	m, err := s.c.Map(ctx)
	if err != nil {
		return err
	}
	if ids := s.existing(m); len(ids) > 0 {
		for _, id := range ids {
			if err := s.annotate(ctx, id, map[string]*string{drainedAnnotation: new("true")}); err != nil {
				return err
			}
		}
		// The monitors reject this while an OSD is up or a PG may need its data.
		if err := change(ctx, s.c, s.log, "osd retire", idsArgument(ids).With("yes", "true")); err != nil {
			return err
		}
		for _, id := range ids {
			pruneAbove(ctx, s.c, s.log, m.Crush(), crush.ItemID(id))
		}
	}
	claims, err := s.release.claims(ctx, "osd")
	for _, id := range s.surplus {
		if claim, ok := claims[int(id)]; ok && err == nil {
			err = s.discardClaim(ctx, id, claim)
		}
	}
	return err
}

// discardClaim deletes the volume claim of a surplus OSD that is not in the map, or else marks it as retained.
func (s *shrink) discardClaim(ctx context.Context, id osdmap.OSDID, claim volumeClaim) error {
	if claim.neverBound() {
		s.log.Info("deleting the unbound volume claim of " + id.String())
		unchanged := map[string]string{"uid": claim.UID, "resourceVersion": claim.Version} // so it is still unbound
		return s.editClaim(ctx, http.MethodDelete, id, map[string]any{"preconditions": unchanged})
	}
	if claim.Annotations[drainedAnnotation] == "" {
		if err := s.annotate(ctx, id, map[string]*string{retainedAnnotation: new("true")}); err != nil {
			return err
		}
	}
	return s.deleteClaim(ctx, id, claim)
}

// existing returns the surplus OSDs that are in the map.
func (s *shrink) existing(m *osdmap.Map) []osdmap.OSDID {
	return slices.DeleteFunc(slices.Clone(s.surplus), func(id osdmap.OSDID) bool { return !m.Exists(id) })
}

// annotate sets annotations on an OSD's volume claim, and removes those that are nil.
func (r *release) annotate(ctx context.Context, id osdmap.OSDID, values map[string]*string) error {
	return r.editClaim(ctx, http.MethodPatch, id, map[string]any{"metadata": map[string]any{"annotations": values}})
}

// deleteClaim deletes the volume claim of an OSD that is not in the map, provided that the claim is the one that was
// drained.
func (s *shrink) deleteClaim(ctx context.Context, id osdmap.OSDID, claim volumeClaim) error {
	if claim.Annotations[drainedAnnotation] == "" {
		s.log.Warn(fmt.Sprintf("keeping the volume claim of %v, which is not in the map but is not known to be drained; "+
			"to release its space: kubectl delete pvc --namespace %s %s", id, s.api.namespace, claim.Name))
		return nil
	}
	s.log.Info("deleting the volume claim of " + id.String())
	return s.editClaim(ctx, http.MethodDelete, id, map[string]any{"preconditions": map[string]string{"uid": claim.UID}})
}

// editClaim sends a request for an OSD's volume claim. A missing claim is not an error, because the OSD may have lost
// its volume.
func (r *release) editClaim(ctx context.Context, method string, id osdmap.OSDID, body any) error {
	path := r.api.path(fmt.Sprintf("persistentvolumeclaims/data-%s-osd-%d", r.name, int32(id)))
	if err := r.api.do(ctx, method, path, body, nil); !errors.Is(err, errNotFound) {
		return err
	}
	return nil
}

// weightOf returns an OSD's CRUSH weight, or 0 if it is not in the CRUSH map.
func weightOf(m *osdmap.Map, id osdmap.OSDID) crush.Weight {
	w, _ := softstate.CrushWeight(m.Crush(), id)
	return w
}

func idsArgument(ids []osdmap.OSDID) app.Arguments {
	return app.Arguments{"ids": strings.Join(app.Numbers(ids), ",")}
}
