package crushcmd

import (
	"bufio"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/mapinput"
	"zeph/internal/cli/render"
	"zeph/internal/view/why"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

func placeCommand(a *app.App) *cobra.Command {
	return cmdline.Group("place", "Compute where placement groups and objects are stored",
		placePGsCommand(a),
		placeObjectCommand(a),
		placeCompareCommand(a),
	)
}

func placePGsCommand(a *app.App) *cobra.Command {
	var maps mapinput.Flags
	var pool string
	cmd := &cobra.Command{
		Use:   "pgs",
		Short: "Print every placement group's mapping, like osdmaptool --test-map-pgs-dump-all",
		Args:  cmdline.ExactArgs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			m, err := mapinput.ReadMaps(a, cmd, &maps)
			if err != nil {
				return err
			}
			if cmd.Flags().Changed("pool") && pool == "" {
				return cmdline.Usagef(cmd, "--pool is empty")
			}
			pools, err := choosePools(m, pool)
			if err != nil {
				return err
			}
			return placePGs(cmd.Context(), a, m, pools)
		},
	}
	maps.Add(cmd)
	cmd.Flags().StringVar(&pool, "pool", "", "show only this `POOL`, by name or id")
	a.CompleteFlag(cmd, "pool", mapinput.CompletePoolsOf(a, &maps))
	return cmd
}

func choosePools(m *osdmap.Map, pool string) ([]osdmap.Pool, error) {
	var pools []osdmap.Pool
	if pool == "" {
		for p := range m.Pools() {
			pools = append(pools, p)
		}
		return pools, nil
	}
	p, err := mapinput.FindPool(m, pool)
	return append(pools, p), err
}

func placePGs(ctx context.Context, a *app.App, m *osdmap.Map, pools []osdmap.Pool) error {
	mapper, err := placement.New(m)
	if err != nil {
		return err
	}
	rows := []pgMapping{}
	var s placement.Scratch
	for _, pool := range pools {
		for seed := range pool.PGNum {
			if err := ctx.Err(); err != nil {
				return err
			}
			pg := osdmap.PGID{Pool: pool.ID, Seed: seed}
			rows = append(rows, newPGMapping(pg, mapper.Map(&s, &pool, pg)))
		}
	}
	return a.Print(pgMappings(rows))
}

// pgMapping is the mapping of one PG to OSDs. As in Ceph's output, -1 stands for a missing primary, and 2147483647 for
// an empty slot.
type pgMapping struct {
	PG     string         `json:"pg"`
	Raw    osdsAndPrimary `json:"raw"`
	Up     osdsAndPrimary `json:"up"`
	Acting osdsAndPrimary `json:"acting"`
}

// osdsAndPrimary is a set of OSDs and its primary, with a String method for text output.
type osdsAndPrimary why.OSDSet

func newPGMapping(pg osdmap.PGID, m placement.Mapping) pgMapping {
	return pgMapping{
		PG:     pg.String(),
		Raw:    newOSDsAndPrimary(m.Raw, m.RawPrimary),
		Up:     newOSDsAndPrimary(m.Up, m.UpPrimary),
		Acting: newOSDsAndPrimary(m.Acting, m.ActingPrimary),
	}
}

func newOSDsAndPrimary(osds []osdmap.OSDID, primary osdmap.OSDID) osdsAndPrimary {
	return osdsAndPrimary(why.NewOSDSet(osds, primary))
}

// String returns Ceph's form: ([3,1,4], p3).
func (o osdsAndPrimary) String() string {
	ids := make([]string, len(o.OSDs))
	for i, id := range o.OSDs {
		ids[i] = fmt.Sprint(int32(id))
	}
	return fmt.Sprintf("([%s], p%d)", strings.Join(ids, ","), int32(o.Primary))
}

type pgMappings []pgMapping

func (rows pgMappings) WriteText(w *bufio.Writer) {
	for _, r := range rows {
		fmt.Fprintf(w, "%s raw %v up %v acting %v\n", r.PG, r.Raw, r.Up, r.Acting)
	}
}

func placeObjectCommand(a *app.App) *cobra.Command {
	var maps mapinput.Flags
	var pool, namespace, key string
	cmd := &cobra.Command{
		Use:   "object --pool POOL NAME...",
		Short: "Print the mappings of objects, like \"ceph osd map\"",
		Args:  cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, names []string) error {
			if err := cmdline.Require(cmd, "pool"); err != nil {
				return err
			}
			m, err := mapinput.ReadMaps(a, cmd, &maps)
			if err != nil {
				return err
			}
			p, err := mapinput.FindPool(m, pool)
			if err != nil {
				return err
			}
			if slices.Contains(names, "") {
				return cmdline.Usagef(cmd, "an object's name is empty")
			}
			return placeObjects(a, m, &p, names, namespace, key)
		},
	}
	maps.Add(cmd)
	cmd.Flags().StringVar(&pool, "pool", "", "`POOL` that holds the objects, by name or id")
	a.CompleteFlag(cmd, "pool", mapinput.CompletePoolsOf(a, &maps))
	addObjectFlags(cmd, &namespace, &key)
	return cmd
}

func addObjectFlags(cmd *cobra.Command, namespace, key *string) {
	cmd.Flags().StringVar(namespace, "namespace", "", "`NAMESPACE` within the pool")
	cmd.Flags().StringVar(key, "key", "", "place by this locator `KEY` instead of the object's name")
}

func placeObjects(a *app.App, m *osdmap.Map, pool *osdmap.Pool, names []string, namespace, key string) error {
	mapper, err := placement.New(m)
	if err != nil {
		return err
	}
	var s placement.Scratch
	placed := objectMappings{}
	for _, name := range names {
		name = client.UnquoteName(name)
		o := placement.Object{Name: name, Namespace: namespace, Key: key}
		pg := o.PG(pool)
		mapping := mapper.Map(&s, pool, pg)
		placed = append(placed, objectMapping{
			Epoch: m.Epoch(), Pool: pool.Name, PoolID: pool.ID,
			Object: name, Namespace: namespace, Key: key,
			Hash: o.Hash(pool), PG: pg.String(),
			Up: newOSDsAndPrimary(mapping.Up, mapping.UpPrimary), Acting: newOSDsAndPrimary(mapping.Acting, mapping.ActingPrimary),
		})
	}
	return a.Print(placed)
}

type objectMapping struct {
	Epoch     osdmap.Epoch   `json:"epoch"`
	Pool      string         `json:"pool"`
	PoolID    osdmap.PoolID  `json:"pool_id"`
	Object    string         `json:"object"`
	Namespace string         `json:"namespace,omitempty"`
	Key       string         `json:"key,omitempty"`
	Hash      uint32         `json:"hash"`
	PG        string         `json:"pg"`
	Up        osdsAndPrimary `json:"up"`
	Acting    osdsAndPrimary `json:"acting"`
}

type objectMappings []objectMapping

func (rows objectMappings) WriteText(w *bufio.Writer) {
	for _, r := range rows {
		fmt.Fprintf(w, "osdmap e%d pool '%s' (%d) object '%s' -> pg %d.%x (%s) -> up %v acting %v\n",
			r.Epoch, render.Plain(r.Pool), r.PoolID, render.Object(r.Namespace, r.Object), r.PoolID, r.Hash, r.PG, r.Up, r.Acting)
	}
}
