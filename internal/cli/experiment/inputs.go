package experiment

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"zeph/internal/cli/simmap"
	"zeph/internal/sim/scenario"
	"zeph/internal/text/yamlfile"
)

// fileKeys are the scenario keys that can name a file, besides the trace of each item in workloads.
var fileKeys = []string{"hardware", "hardware.file", "workload.trace", "map.osdmap", "map.crush", "map.pg_dump"}

// load parses a scenario, and reads the files that it names.
func load(parse func(string, []byte) (*scenario.Scenario, error), file string, text []byte) (*scenario.Scenario, error) {
	s, err := parse(file, text)
	if err != nil {
		return nil, err
	}
	if err := s.ReadFiles(filepath.ToSlash(filepath.Dir(file)), readHardware); err != nil {
		return nil, err
	}
	return s, simmap.Load(s)
}

// openInput opens a file that a scenario names.
func openInput(name string) (io.ReadCloser, error) {
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s: expected a regular file, because every run reads it", name)
	}
	return os.Open(name)
}

// readHardware reads a hardware file, or enough of one that is too large for the parser to reject it.
func readHardware(name string) ([]byte, error) {
	f, err := openInput(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, yamlfile.MaxSize+1))
}

// withFiles returns the scenario with each file name replaced. It returns n itself if there is none.
func (n *node) withFiles(replace func(file string) (string, error)) (*node, error) {
	keys := slices.Clone(fileKeys)
	if workloads := n.get([]string{"workloads"}); workloads != nil {
		for i := range workloads.values {
			keys = append(keys, fmt.Sprintf("workloads[%d].trace", i))
		}
	}
	for _, key := range keys {
		if old := n.get(pathOf(key)); old != nil && old.kind == scalar {
			file, err := replace(old.text)
			if err == nil {
				n, err = n.with("", pathOf(key), &node{text: file})
			}
			if err != nil {
				return nil, fmt.Errorf("%s: %w", key, err)
			}
		}
	}
	return n, nil
}

// copyName returns the name of a file's copy. It is a hash of the content, so that Study.Inputs covers the content.
func (p *Plan) copyName(file string) (string, error) {
	if name, ok := p.copies[file]; ok {
		return name, nil
	}
	f, err := openInput(file)
	if err != nil {
		return "", err
	}
	defer f.Close()
	hash := sha256.New()
	if _, err := io.Copy(hash, f); err != nil {
		return "", err
	}
	p.copies[file] = fmt.Sprintf("input-%.8x%s", hash.Sum(nil), filepath.Ext(file))
	return p.copies[file], nil
}
