package scenario

import (
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"zeph/internal/sim/hardware"
	"zeph/internal/text/yamlfile"
)

// unlimitedCPU is how a file states that processors take no time.
const unlimitedCPU = "unlimited"

// CalibratedCPU is an example of hardware.cpu, rounded from what zeph sim calibrate measured on two cores.
const CalibratedCPU = "{cores: 2, message: 40us, throughput: 5GB/s, commit: 400us}"

// fillShorthand fills a value that a file may give in several forms, and reports whether the type is one of those.
func (d *decoder) fillShorthand(n ast.Node, at string, into reflect.Value) bool {
	_, isText := n.(*ast.StringNode)
	switch v := into.Addr().Interface().(type) {
	case *Hardware:
		if isText {
			v.File, _ = d.scalar(n, at)
		}
		return isText
	case *hardware.Disk:
		d.fillDisk(n, at, v)
	case *hardware.CPU:
		if isText {
			text, _ := d.scalar(n, at)
			if v.Unlimited = text == unlimitedCPU; !v.Unlimited {
				d.problem(position(n), "cpu %q: expected %s, or keys such as %s", text, unlimitedCPU, CalibratedCPU)
			}
		}
		return isText
	case *Sizes:
		if text, ok := d.sizesText(n, at); ok {
			if err := v.UnmarshalText([]byte(text)); err != nil {
				d.problem(position(n), "%v", err)
			}
		}
	default:
		return false
	}
	return true
}

// fillDisk fills a disk from the name of a preset, or from keys that may name one.
func (d *decoder) fillDisk(n ast.Node, at string, disk *hardware.Disk) {
	_, isText := n.(*ast.StringNode)
	known := len(d.problems)
	if isText {
		disk.Preset, _ = d.scalar(n, at)
	} else {
		d.fillStruct(n, at, "", reflect.ValueOf(disk).Elem())
		if disk.Preset == "" || len(d.problems) > known {
			if *disk == (hardware.Disk{}) && len(d.problems) == known {
				d.problem(position(n), "disk: expected read and write, or a preset")
			}
			return
		}
	}
	var err error
	if *disk, err = hardware.Preset(disk.Preset); err != nil {
		d.problem(position(n), "%v", err)
	} else if !isText {
		d.fillStruct(n, at, "", reflect.ValueOf(disk).Elem()) // again, so that the keys override the preset
		disk.Preset = ""
	}
}

// sizesText converts a distribution of sizes to the form that Sizes.UnmarshalText parses. The YAML is a size, a mapping
// from sizes to weights, a mapping with the keys size and weight, or a list of these.
func (d *decoder) sizesText(n ast.Node, at string) (string, bool) {
	var items []string
	ok := true
	text := func(s string, good bool) string { ok = ok && good; return s }
	switch n := n.(type) {
	case *ast.SequenceNode:
		for _, item := range n.Values {
			items = append(items, text(d.sizesText(item, at)))
		}
	case *ast.MappingNode, *ast.MappingValueNode:
		pairs, _ := d.mappingOf(n, at)
		if len(pairs) > 0 && !strings.ContainsAny(pairs[0].Key.GetToken().Value, "0123456789") {
			one := struct {
				Size   string `yaml:"size"`
				Weight string `yaml:"weight"`
			}{Weight: "1"}
			d.fillStruct(n, at, "", reflect.ValueOf(&one).Elem())
			return one.Size + ":" + one.Weight, true
		}
		for _, p := range pairs {
			items = append(items, p.Key.GetToken().Value+":"+text(d.scalar(p.Value, at)))
		}
	default:
		return d.scalar(n, at)
	}
	return strings.Join(items, ","), ok
}

// reject records a problem if the file has a key.
func (d *decoder) reject(key, why string) {
	if at, ok := d.positions[key]; ok {
		d.problem(at, "%s: %s", lastKey(key), why)
	}
}

// checkWritten rejects keys that an experiment would ignore. Only the file can tell them from defaults.
func (d *decoder) checkWritten(s *Scenario) {
	if s.Swarm && s.IsExperiment() {
		d.reject("swarm", "it cannot be combined with hardware, data, workloads, "+
			"or the workload's size, reads, zipf, arrivals and trace")
	}
	d.checkWrittenWorkload("workload", &s.Workload)
	for i := range s.Workloads {
		d.checkWrittenWorkload(workloadPath(i), &s.Workloads[i])
	}
	const inherits = "a zero cannot override another value; use a small value instead"
	if h := s.Hardware; h != nil {
		if h.File != "" && h.Cache == 0 {
			d.reject("hardware.cache", inherits)
		}
		if h.File != "" && !h.Shared {
			d.reject("hardware.shared", "false cannot override a file; remove the key from the file instead")
		}
		if h.File != "" && h.CPU.Message == 0 {
			d.reject("hardware.cpu.message", inherits)
		}
		for i, o := range h.Overrides {
			if o.CPU.Message == 0 {
				d.reject(fmt.Sprintf("hardware.overrides[%d].cpu.message", i), inherits)
			}
		}
	}
}

// ReadFiles resolves the files that the scenario names, relative to the directory dir of the scenario's own file. It
// replaces a hardware file by its contents, which it gets from read, and puts dir in front of the other relative names.
func (s *Scenario) ReadFiles(dir string, read func(name string) ([]byte, error)) error {
	resolve := func(name string) string {
		if path.IsAbs(filepath.ToSlash(name)) || filepath.IsAbs(name) { // on Windows, the latter needs a drive
			return name
		}
		return filepath.ToSlash(filepath.Join(dir, name))
	}
	if s.Workload.Trace != "" {
		s.Workload.Trace = resolve(s.Workload.Trace)
	}
	s.Workloads = slices.Clone(s.Workloads) // copies of a scenario share the list
	for i, w := range s.Workloads {
		if w.Trace != "" {
			s.Workloads[i].Trace = resolve(w.Trace)
		}
	}
	s.resolveMap(resolve)
	if s.Hardware == nil || s.Hardware.File == "" {
		return nil
	}
	name := resolve(s.Hardware.File)
	text, err := read(name)
	if err != nil {
		return fmt.Errorf("hardware: %w; expected a file from zeph sim calibrate, or keys such as {disk: hdd}", err)
	}
	base, err := ParseHardware(name, text)
	if err != nil {
		return err
	}
	s.Hardware = s.filledHardware(s.Hardware.Over(*base))
	s.Hardware.File = ""
	return s.Validate()
}

// ParseHardware parses a hardware file, which holds the keys of a scenario's `hardware`. The error is a *Problems.
func ParseHardware(file string, text []byte) (*Hardware, error) {
	d, h := newDecoder(text), new(Hardware)
	body, err := yamlfile.Parse(text)
	switch e := new(yamlfile.Error); {
	case errors.As(err, &e):
		return nil, &Problems{file, []Problem{{Line: e.Line, Column: e.Column, Text: e.Text}}}
	case body == nil:
		d.problem(d.positionOf(""), "the file is empty")
	default:
		d.decode(body, h)
	}
	if h.File != "" {
		d.problem(d.positionOf("file"), "file: a hardware file cannot name another")
	}
	if len(d.problems) > 0 {
		return nil, &Problems{file, d.problems}
	}
	return h, nil
}

// FormatHardware returns the hardware as a file that ParseHardware accepts.
func FormatHardware(h *Hardware) []byte {
	var b strings.Builder
	for field, value := range reflect.ValueOf(*h).Fields() {
		if !value.IsZero() {
			fmt.Fprintf(&b, "%s: %s\n", field.Tag.Get("yaml"), flowValue(value))
		}
	}
	return []byte(b.String())
}
