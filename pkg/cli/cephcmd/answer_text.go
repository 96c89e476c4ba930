package cephcmd

import (
	"bufio"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"zeph/pkg/cli/render"
)

// The output in this file follows Ceph's layout exactly, because common monitoring checks parse it by column.

// reread converts an answer to T by round-tripping it through JSON.
func reread[T any](answer any) T {
	var value T
	text, err := json.Marshal(answer)
	if err == nil {
		err = json.Unmarshal(text, &value)
	}
	if err != nil {
		panic("cli: Ceph output: " + err.Error()) // cannot happen: this package built the value
	}
	return value
}

// tablesText returns the output of write without the final newline.
func tablesText(write func(w *bufio.Writer)) string {
	var b strings.Builder
	w := bufio.NewWriter(&b)
	write(w)
	w.Flush()
	return strings.TrimSuffix(b.String(), "\n")
}

// dfText formats the output of "ceph df".
func dfText(answer any) string {
	type space struct {
		Size  uint64  `json:"total_bytes"`
		Avail uint64  `json:"total_avail_bytes"`
		Used  uint64  `json:"total_used_bytes"`
		Ratio float64 `json:"total_used_raw_ratio"`
	}
	d := reread[struct {
		Stats   space
		Classes map[string]space `json:"stats_by_class"`
		Pools   []struct {
			ID    int
			Name  string
			Stats struct {
				Stored, Objects uint64
				PGs             int     `json:"pgs"`
				Used            uint64  `json:"bytes_used"`
				Percent         float64 `json:"percent_used"`
				MaxAvail        uint64  `json:"max_avail"`
			}
		}
	}](answer)
	return tablesText(func(w *bufio.Writer) {
		raw := render.Columns("CLASS<", "SIZE", "AVAIL", "USED", "RAW USED", "%RAW USED")
		add := func(name string, s space) {
			raw.Row(render.Plain(name), render.Size(s.Size), render.Size(s.Avail), render.Size(s.Used), render.Size(s.Used), fmt.Sprintf("%.2f", 100*s.Ratio))
		}
		for _, class := range slices.Sorted(maps.Keys(d.Classes)) {
			add(class, d.Classes[class])
		}
		add("TOTAL", d.Stats)
		w.WriteString("--- RAW STORAGE ---\n")
		raw.Write(w)
		w.WriteString("\n--- POOLS ---\n")
		pools := render.Columns("POOL<", "ID", "PGS", "STORED", "OBJECTS", "USED", "%USED", "MAX AVAIL")
		for _, p := range d.Pools {
			pools.Row(render.Plain(p.Name), fmt.Sprint(p.ID), fmt.Sprint(p.Stats.PGs), render.Size(p.Stats.Stored), fmt.Sprint(p.Stats.Objects), render.Size(p.Stats.Used),
				fmt.Sprintf("%.2f", 100*p.Stats.Percent), render.Size(p.Stats.MaxAvail))
		}
		pools.Write(w)
	})
}

// osdDumpText formats the output of "ceph osd dump".
func osdDumpText(answer any) string {
	m := reread[struct {
		Epoch                   int
		FSID, Created, Modified string
		Flags                   string
		MaxOSD                  int `json:"max_osd"`
		Pools                   []struct {
			Pool, Size int
			Name       string `json:"pool_name"`
			MinSize    int    `json:"min_size"`
			Rule       int    `json:"crush_rule"`
			PGs        int    `json:"pg_num"`
			Placement  int    `json:"pg_placement_num"`
			Flags      string `json:"flags_names"`
		}
		OSDs []struct {
			OSD, Up, In int
			Weight      json.Number
			UpFrom      int    `json:"up_from"`
			UpThru      int    `json:"up_thru"`
			DownAt      int    `json:"down_at"`
			Addr        string `json:"public_addr"`
			State       []string
			UUID        string
		}
	}](answer)
	lines := []string{
		fmt.Sprintf("epoch %d", m.Epoch), "fsid " + m.FSID, "created " + m.Created, "modified " + m.Modified, "flags " + m.Flags,
	}
	for _, p := range m.Pools {
		lines = append(lines, fmt.Sprintf("pool %d '%s' replicated size %d min_size %d crush_rule %d object_hash rjenkins pg_num %d pgp_num %d flags %s",
			p.Pool, render.Plain(p.Name), p.Size, p.MinSize, p.Rule, p.PGs, p.Placement, p.Flags))
	}
	lines = append(lines, fmt.Sprintf("max_osd %d", m.MaxOSD))
	words := map[bool][2]string{true: {"up  ", "in "}, false: {"down", "out"}}
	for _, o := range m.OSDs {
		lines = append(lines, fmt.Sprintf("osd.%d %s %s weight %v up_from %d up_thru %d down_at %d %s %s %s",
			o.OSD, words[o.Up == 1][0], words[o.In == 1][1], o.Weight, o.UpFrom, o.UpThru, o.DownAt, o.Addr, strings.Join(o.State, ","), o.UUID))
	}
	return strings.Join(lines, "\n")
}
