//go:build unix

package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"zeph/bench/internal/figures"
)

// stamp says what a part has measured, and where. It is the first line of the part's file, and the rest is the
// benchmark's output.
type stamp struct {
	Version   string `json:"version"` // with the commit
	Processor string `json:"processor"`
	Cores     int    `json:"cores"`
	Machine   string `json:"machine"`         // with the versions of Go and the kernel
	MinIO     string `json:"minio,omitempty"` // its version, if the part runs it
}

// String returns what all parts must have in common.
func (s stamp) String() string {
	release, _, _ := strings.Cut(s.Version, "+")
	return fmt.Sprintf("Zeph %s on %d cores (%s)", release, s.Cores, cmp.Or(s.Processor, "unknown processor"))
}

func (p part) file(dir string) string { return filepath.Join(dir, p.name+".txt") }

// results holds the measurements of all parts.
type results struct {
	stamp
	ceph struct {
		Version string `json:"ceph"`
		Disk    string `json:"ceph_disk"` // the kind of disk whose settings it got
	}
	input string // describes the directory

	throughput, python, s3, directories, changes samples
}

// samples holds the measurements for one table.
type samples []sample

type sample struct {
	row, system, figure string
	turn                int
	value               float64
}

// The systems and figures, under the names that the benchmarks print.
const (
	zeph  = "zeph"
	ceph  = "ceph"
	minio = "minio"

	rate        = "ops"
	p99         = "p99_ms"
	osdCPU      = "osds_cpu_us"
	clientCPU   = "client_cpu_us"
	memory      = "largest_osd_mib"
	checkpoints = "checkpoints"
	seconds     = "seconds"
)

// readResults reads the files of all parts, which must come from one release and one machine.
func readResults(dir string) (*results, error) {
	r := new(results)
	for i, p := range parts {
		s, err := r.read(p, dir)
		if err != nil {
			return nil, fmt.Errorf("%s: %w; measure it with -parts %s", p.file(dir), err, p.name)
		}
		if i > 0 && s.String() != r.stamp.String() {
			return nil, fmt.Errorf("the part %s has measured %v, but %s %v: measure all parts again", p.name, s, parts[0].name, r.stamp)
		}
		s.MinIO = cmp.Or(r.MinIO, s.MinIO)
		r.stamp = s
	}
	return r, nil
}

func (r *results) read(p part, dir string) (s stamp, _ error) {
	text, err := os.ReadFile(p.file(dir))
	if err != nil {
		return s, errors.Unwrap(err) // the caller names the file
	}
	output, err := cutJSON(text, &s)
	if err != nil {
		return s, err
	}
	return s, p.parse(r, output)
}

// cutJSON decodes the first line of a text, and returns the others. There must be some.
func cutJSON(text []byte, into any) (rest []byte, _ error) {
	first, rest, _ := bytes.Cut(text, []byte("\n"))
	if len(rest) == 0 {
		return nil, errors.New("no measurements")
	}
	return rest, json.Unmarshal(first, into)
}

// parseThroughput parses the output of bench-ceph for rows.
func (r *results) parseThroughput(output []byte) error {
	output, err := cutJSON(output, &r.ceph)
	if err != nil {
		return err
	}
	for line := range bytes.Lines(output) {
		var got struct {
			System, Op string
			Turn, Size int
			InFlight   int `json:"in_flight"`
		}
		var fields map[string]any
		if err := errors.Join(json.Unmarshal(line, &got), json.Unmarshal(line, &fields)); err != nil {
			return err
		}
		into, row := &r.throughput, workload(got.Op, got.Size, got.InFlight)
		if op, isPython := strings.CutPrefix(got.Op, "python-"); isPython {
			into, row = &r.python, workload(op, got.Size, got.InFlight)
		}
		for _, figure := range []string{rate, p99, osdCPU, clientCPU, memory, checkpoints} {
			if value, ok := fields[figure].(float64); ok {
				*into = append(*into, sample{row, got.System, figure, got.Turn, value})
			}
		}
	}
	return nil
}

// workload returns the title of a row.
func workload(op string, size, inFlight int) string {
	if op == "cold" {
		op = "cold read"
	}
	return fmt.Sprintf("%s %s, %d in flight", op, figures.Size(size), inFlight)
}

// parseS3 parses the output of s3.sh, whose lines are like "put/4MiB/4 minio 24.5".
func (r *results) parseS3(output []byte) error {
	for line := range strings.Lines(string(output)) {
		words := strings.Fields(strings.ReplaceAll(line, "/", " "))
		if len(words) != 5 {
			return fmt.Errorf("line %q: expected a workload, a server and a rate", line)
		}
		value, err := strconv.ParseFloat(words[4], 64)
		if err != nil {
			return err
		}
		size := strings.NewReplacer("KiB", " KiB", "MiB", " MiB").Replace(words[1])
		row, server := fmt.Sprintf("%s %s, %s in flight", words[0], size, words[2]), words[3]
		r.s3 = append(r.s3, sample{row, server, rate, len(r.s3.values(row, server, rate)) + 1, value})
	}
	return nil
}

// parseDirectories parses the output of bench-features.
func (r *results) parseDirectories(output []byte) error {
	for line := range bytes.Lines(output) {
		var got struct {
			Interface, Feature string
			Turn, Files, Bytes int
			Seconds            float64
		}
		if err := json.Unmarshal(line, &got); err != nil {
			return err
		}
		r.input = fmt.Sprintf("%s files with %s MiB", grouped(got.Files), figures.Number(float64(got.Bytes)/(1<<20)))
		system := got.Interface
		if system == "cli" {
			system = zeph
		}
		r.directories = append(r.directories, sample{got.Feature, system, seconds, got.Turn, got.Seconds})
	}
	return nil
}

// parseChanges parses the output of bench-ceph for changes, which has only one system here.
func (r *results) parseChanges(output []byte) error {
	output, err := cutJSON(output, new(struct{}))
	if err != nil {
		return err
	}
	for line := range bytes.Lines(output) {
		var got struct {
			Change, Figure string
			Turn           int
			Value          float64
			IsLowerBound   bool `json:"lower_bound"`
		}
		if err := json.Unmarshal(line, &got); err != nil {
			return err
		}
		if got.IsLowerBound {
			return fmt.Errorf("%s: it did not finish in time", got.Change)
		}
		r.changes = append(r.changes, sample{got.Change, zeph, got.Figure, got.Turn, got.Value})
	}
	return nil
}

// rows returns the rows in the order in which they were measured.
func (all samples) rows() (rows []string) {
	for _, s := range all {
		if !slices.Contains(rows, s.row) {
			rows = append(rows, s.row)
		}
	}
	return rows
}

// values returns a figure's value in each turn.
func (all samples) values(row, system, figure string) (values []float64) {
	for _, s := range all.of(row, system, figure) {
		values = append(values, s.value)
	}
	return values
}

func (all samples) of(row, system, figure string) samples {
	return slices.DeleteFunc(slices.Clone(all), func(s sample) bool {
		return s.row != row || s.system != system || s.figure != figure
	})
}

// ratios divides a system's figure by the base system's figure from the same turn.
func (all samples) ratios(row, system, base, figure string) (ratios []float64) {
	for _, s := range all.of(row, system, figure) {
		for _, b := range all.of(row, base, figure) {
			if s.turn == b.turn {
				ratios = append(ratios, s.value/b.value)
			}
		}
	}
	return ratios
}

// turns returns the number of turns.
func (all samples) turns() (n int) {
	for _, s := range all {
		n = max(n, s.turn)
	}
	return n
}
