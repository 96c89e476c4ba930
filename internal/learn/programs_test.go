package learn

import (
	"bufio"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"zeph/pkg/crush"
)

// TestMain runs the tests, or acts as one of the placement programs that the tests submit as answers to exercise 4.
func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == "place" {
		placeBy(os.Args[2])
		return
	}
	dir, err := os.MkdirTemp("", "zeph-learn-test")
	if err != nil {
		panic(err)
	}
	os.Setenv("XDG_RUNTIME_DIR", dir) // hide the tests' labs from the user's own list of labs
	os.Setenv("XDG_STATE_HOME", dir)
	code := m.Run()
	os.RemoveAll(dir)
	os.Exit(code)
}

// node is a storage node, parsed from one line of the placement program's input.
type node struct {
	id     uint32
	weight float64
	rack   string
}

// placeBy reads nodes and objects from standard input, and prints the nodes on which the algorithm named by way places
// each object.
func placeBy(way string) {
	var nodes []node
	in, out := bufio.NewScanner(os.Stdin), bufio.NewWriter(os.Stdout)
	defer out.Flush()
	number := func(word string) uint32 {
		n, err := strconv.ParseUint(word, 10, 32)
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return uint32(n)
	}
	chance := uint32(0)
	if way == "by-chance" {
		chance = rand.Uint32()
	}
	var objects []uint32
	for in.Scan() {
		words := strings.Fields(in.Text())
		if words[0] == "node" {
			nodes = append(nodes, node{number(words[1]), float64(number(words[2])), words[4]})
			continue
		}
		objects = append(objects, number(words[1]))
	}
	if err := in.Err(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	sorted, firstSeen := slices.Compact(slices.Sorted(slices.Values(objects))), make(map[uint32]uint32)
	if way == "saved-table" {
		firstSeen = savedTable(objects)
	}
	for i, x := range objects {
		switch way {
		case "constant":
			fmt.Fprintln(out, 0, 6, 12)
		case "by-position":
			fmt.Fprintln(out, lottery(way, nodes, uint32(i))...)
		case "by-first-sight", "saved-table":
			if _, ok := firstSeen[x]; !ok {
				firstSeen[x] = uint32(i)
			}
			fmt.Fprintln(out, lottery(way, nodes, firstSeen[x])...)
		case "by-rank":
			rank, _ := slices.BinarySearch(sorted, x)
			fmt.Fprintln(out, lottery(way, nodes, uint32(rank))...)
		case "without-new-osds":
			old := slices.DeleteFunc(slices.Clone(nodes), func(n node) bool { return n.id >= 36 })
			fmt.Fprintln(out, lottery(way, old, x)...)
		case "modulo":
			fmt.Fprintln(out, nodes[x%uint32(len(nodes))].id, nodes[(x+7)%uint32(len(nodes))].id, nodes[(x+14)%uint32(len(nodes))].id)
		case "forever":
			for {
				fmt.Fprintln(out, 1, 2, 3)
			}
		default:
			fmt.Fprintln(out, lottery(way, nodes, x^chance)...)
		}
	}
}

// savedTable numbers the objects, unless an earlier run has left its numbers in the working directory.
func savedTable(objects []uint32) map[uint32]uint32 {
	table := make(map[uint32]uint32)
	if text, err := os.ReadFile("table.json"); err == nil && json.Unmarshal(text, &table) == nil {
		return table
	}
	for i, x := range objects {
		table[x] = uint32(i)
	}
	text, _ := json.Marshal(table)
	if err := os.WriteFile("table.json", text, 0o666); err != nil {
		panic(err)
	}
	return table
}

// lottery places x by rendezvous hashing: it computes a pseudorandom draw for each node, and returns the ids of the
// three winning nodes.
func lottery(way string, nodes []node, x uint32) []any {
	type ticket struct {
		node
		draw float64
	}
	var all []ticket
	for _, n := range nodes {
		draw := math.Log((float64(crush.Hash2(x, n.id)) + 1) / (1 << 32))
		if way != "lottery-without-weights" {
			draw /= n.weight
		}
		all = append(all, ticket{n, draw})
	}
	slices.SortFunc(all, func(a, b ticket) int {
		if a.draw > b.draw {
			return -1
		}
		return 1
	})
	var ids []any
	var racks []string
	for _, t := range all {
		if len(ids) < 3 && (way == "lottery-without-racks" || !slices.Contains(racks, t.rack)) {
			ids, racks = append(ids, t.id), append(racks, t.rack)
		}
	}
	return ids
}

func TestProgramSavedOnWindows(t *testing.T) {
	p, err := newProgram(&Answer{files: map[string][]byte{
		"command.txt": []byte("./place\r\n"), "place": []byte("\ufeff#!/usr/bin/env sh\r\necho 1 2\r\n"),
	}}, "command.txt")
	if err != nil {
		t.Fatal(err)
	}
	defer p.close()
	if out, err := p.run(t.Context(), ""); err != nil || out != "1 2\n" {
		t.Errorf("got %q, %v", out, err)
	}
}
