package balancecmd

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/core/balance"
	"zeph/pkg/status"
)

// maxPGsPerOSD is the highest accepted target for PGs per OSD. It is far above any useful value, yet keeps Advice.Cost
// fast to compute.
const maxPGsPerOSD = 1000

// AutoscaleStatus returns "zeph pool autoscale-status".
func AutoscaleStatus(a *app.App) *cobra.Command {
	var f inputFlags
	var perOSD int
	cmd := cmdline.Verb("autoscale-status", "Show how many PGs each pool should have, why, and what that would move", cmdline.ExactArgs(),
		func(cmd *cobra.Command, _ []string) error {
			if cmd.Flags().Changed("pgs-per-osd") && (perOSD < 1 || perOSD > maxPGsPerOSD) {
				return cmdline.Usagef(cmd, "--pgs-per-osd %d: expected 1 to %d", perOSD, maxPGsPerOSD)
			}
			s, err := f.read(a, cmd)
			if err != nil {
				return err
			}
			if s.Bytes == nil {
				return cmdline.WithAdvice(errors.New("the advice depends on the sizes of the pools, which the osdmap does not have"), sizesAdvice)
			}
			opt := balance.AdviceOptions{
				PGsPerOSD: cmp.Or(uint32(perOSD), s.number("mon_target_pg_per_osd")), MinPGNum: s.number("osd_pool_default_pg_num"),
			}
			r := &adviceResult{source: s.source(), Pools: []poolAdvice{}}
			failed, err := compute(cmd.Context(), func() error { return r.advise(s, opt) })
			if err = cmp.Or(err, failed); err != nil {
				return err
			}
			return a.Print(r)
		})
	cmd.Example = "  zeph pool autoscale-status\n  ceph report | zeph pool autoscale-status --osdmap -"
	cmd.Flags().IntVar(&perOSD, "pgs-per-osd", 0, fmt.Sprintf("`number` of replicas that an OSD should have (default %d)", balance.DefaultPGsPerOSD))
	return f.add(cmd)
}

// number returns a numeric monitor setting, or 0 if the setting has not been overridden.
func (s *snapshot) number(name string) uint32 {
	n, _ := strconv.ParseUint(s.setting(name), 10, 32)
	return uint32(n)
}

type adviceResult struct {
	source
	Pools []poolAdvice `json:"pools"`
}

type poolAdvice struct {
	balance.Advice
	MoveBytes uint64 `json:"move_bytes"`                  // bytes moved by growing to the ideal pg_num
	Mode      string `json:"pg_autoscale_mode,omitempty"` // empty if the input is a dump file
}

func (r *adviceResult) advise(s *snapshot, opt balance.AdviceOptions) error {
	for _, advice := range balance.Advise(s.Input, opt) {
		if slices.Contains(s.unknown, advice.Name) {
			advice.Ideal, advice.Urgent, advice.Reason = advice.PGNum, false, "its size is unknown"
		}
		cost, err := advice.Cost(s.Input)
		if err != nil {
			return fmt.Errorf("pool %s: %w", advice.Name, err)
		}
		mode := ""
		if i := slices.IndexFunc(s.pools, func(p status.Pool) bool { return p.ID == advice.Pool }); i >= 0 {
			mode = cmp.Or(s.pools[i].Autoscale, "off")
		}
		r.Pools = append(r.Pools, poolAdvice{advice, cost, mode})
	}
	return nil
}

func (r *adviceResult) WriteText(w *bufio.Writer) {
	t := render.Columns("POOL<", "MODE<", "PG_NUM<", "REASON<")
	for _, p := range r.Pools {
		pgNum, reason := fmt.Sprint(p.PGNum), p.Reason
		switch {
		case p.Ideal > p.PGNum:
			pgNum += fmt.Sprint(" → ", p.Ideal)
			if p.MoveBytes > 0 {
				reason += fmt.Sprintf("; about %s would move", render.Size(p.MoveBytes))
			}
			if !p.Urgent {
				reason += "; not urgent"
			}
		case p.Ideal < p.PGNum:
			reason += fmt.Sprintf("; %d PGs would be enough", p.Ideal)
		}
		t.Row(render.OneLine(p.Name), p.Mode, pgNum, reason)
	}
	t.Drop("MODE", "")
	t.Write(w)
}
