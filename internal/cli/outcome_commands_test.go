package cli

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"zeph/internal/net/auth"
	"zeph/internal/run/realtime"
	"zeph/pkg/client"
	"zeph/pkg/status"
	"zeph/zephtest"
)

// bulkCommand is a command that handles many objects.
type bulkCommand struct {
	name string
	line string // SRC and DST stand for the paths of local places; pools are called src and dst
	from placeKind
	to   placeKind

	deletes    bool // it removes what the source does not have
	keepsOmaps bool
	findsPools bool // it lists the pools, so one that is gone by then is not part of its source
}

var bulkCommands = []bulkCommand{
	{name: "put", line: "put dst SRC --parallel 1", from: inDirectory, to: inPool},
	{name: "get", line: "get -r src DST --parallel 1", from: inPool, to: inDirectory},
	{name: "get-snap", line: "get -r src DST --snap snap", from: inSnapshot, to: inDirectory},
	{name: "cp", line: "cp -r src dst --parallel 1", from: inPool, to: inPool, keepsOmaps: true},
	{name: "cp-snap", line: "cp -r src dst --snap snap", from: inSnapshot, to: inPool, keepsOmaps: true},
	{name: "rm", line: "rm -r --prefix dst/item --yes", from: nowhere, to: inPool, deletes: true},
	{name: "sync-up", line: "sync SRC dst --delete --parallel 1", from: inDirectory, to: inMirrorPool, deletes: true},
	{name: "sync-down", line: "sync src DST --delete --parallel 1", from: inPool, to: inMirror, deletes: true},
	{name: "sync-snap", line: "sync src DST --delete --snap snap", from: inSnapshot, to: inMirror, deletes: true},
	{name: "export", line: "pool export src DST", from: inPool, to: inArchive, keepsOmaps: true},
	{name: "export-snap", line: "pool export src DST --snap snap", from: inSnapshot, to: inArchive, keepsOmaps: true},
	{name: "import", line: "pool import SRC dst --overwrite", from: inArchive, to: inPool, keepsOmaps: true},
	{name: "pool-copy", line: "pool copy src dst --overwrite", from: inPool, to: inPool, keepsOmaps: true},
	{name: "backup", line: "backup create DST", from: inPool, to: inBackup, keepsOmaps: true, findsPools: true},
	{name: "restore", line: "backup restore SRC --pool src --as dst", from: inBackup, to: inNewPool, keepsOmaps: true},
}

// side is the source or the destination of a command.
type side int

const (
	source side = iota
	destination
)

func (s side) String() string { return [...]string{"source", "destination"}[s] }

// scene is a cluster and a directory in which a command is about to run.
type scene struct {
	*shell
	command bulkCommand
	args    []string
	dir     string
	admin   *client.Client
	worker  *realtime.Cluster // the cluster file with the command's key
	places  [2]place          // by side
	initial contents          // of the destination

	archives  map[uint64]contents // by checksum; see readArchive
	undoSteps []func()            // they end the effects of an event that would keep the test from reading the places
}

func newScene(t *testing.T, top string, command bulkCommand) *scene {
	dir, err := os.MkdirTemp(top, "")
	noError(t, err)
	t.Cleanup(func() { noError(t, os.RemoveAll(dir)) })
	quiet := zephtest.LogLevel(slog.LevelError)
	s := &scene{shell: &shell{t, zephtest.Start(t, 1, 1, quiet)}, command: command, dir: dir}
	s.admin, s.archives = s.c.Client(), map[uint64]contents{}
	s.addWorker()
	s.places[source] = s.newSource(command.from, filepath.Join(dir, "src"))
	s.places[destination] = s.newDestination(command.to, filepath.Join(dir, "dst"))
	s.initial = s.places[destination].read()
	paths := map[string]string{"SRC": s.places[source].argument(), "DST": s.places[destination].argument()}
	for word := range strings.FieldsSeq(command.line) {
		if path, ok := paths[word]; ok {
			word = path
		}
		s.args = append(s.args, word)
	}
	return s
}

func (s *scene) addWorker() {
	key := auth.NewKey()
	var e status.AuthEntity
	args := client.Args{"name": "client.worker", "key": key.Text(), "mon": "allow *", "osd": "allow *"}
	s.c.Command(&e, "auth get-or-create", args)
	cluster, err := auth.ParseClusterPublic(e.Cluster)
	noError(s.t, err)
	file := *s.c.File()
	entry := auth.Entry{Name: e.Entity, Key: key, Cluster: []auth.ClusterPublic{cluster}}
	file.Keys.Ring = &auth.Keyring{Entries: []auth.Entry{entry}}
	s.worker = &file
}

func (s *scene) undo() {
	for _, step := range s.undoSteps {
		step()
	}
}
