// The browser's simulator has no client that sends these queries, and they would add 4 % to its download.

//go:build !js

package mon

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"zeph/internal/core/cephreply"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// cephPrefix is the name prefix of the queries that reply in Ceph's format, such as "ceph osd tree". These queries
// exist for clients that cannot use package cephreply to format the reply locally.
const cephPrefix = "ceph "

// init registers the Ceph-format queries. They run other commands, so listing them in the initializer of the commands
// table would create an initialization cycle.
func init() {
	for prefix, c := range cephreply.Commands {
		if !c.Direct {
			commands[cephPrefix+prefix] = command{args: strings.ReplaceAll(c.Args, "!", "") + " format", query: cephQuery}
		}
	}
}

// cephResult is what Ceph's mon_command returns.
type cephResult struct {
	Errno  int    `json:"errno"` // 0 for success
	Output string `json:"output"`
	Text   string `json:"text"` // the error
}

func cephQuery(v *view, a args) (any, error) {
	prefix, given := strings.TrimPrefix(a.cmd.Name, cephPrefix), cephreply.Args{}
	for _, arg := range a.cmd.Args {
		given[arg.Name] = arg.Value
	}
	format := cmp.Or(given["format"], "plain")
	knownFormat := slices.Contains([]string{"plain", "json", "json-pretty"}, format)
	if !knownFormat || (format == "plain" && cephreply.Commands[prefix].OwnText) {
		return cephResult{Errno: cephreply.EINVAL, Text: prefix + ": format " + format + " is not supported; use json"}, nil
	}
	given["format"] = format
	reply, err := cephreply.Run(cephSource{v, a.from}, prefix, given)
	switch {
	case errors.Is(err, wire.NoAccess):
		return nil, err
	case err != nil:
		return cephResult{Errno: cephreply.Errno(err), Text: err.Error()}, nil
	case reply.Err != nil:
		return cephResult{reply.Err.Errno, reply.Format(format), reply.Err.Text}, nil
	}
	return cephResult{Output: reply.Format(format)}, nil
}

// cephSource answers package cephreply's queries from the leader's view, subject to the requesting client's caps.
type cephSource struct {
	v    *view
	from *asker
}

func (s cephSource) Query(name string, given cephreply.Args) (any, error) {
	cmd := &wire.Command{Name: name}
	for _, key := range slices.Sorted(maps.Keys(given)) {
		cmd.Args = append(cmd.Args, wire.Setting{Name: key, Value: given[key]})
	}
	if err := s.v.st.admit(s.from, wire.TypeCommand, cmd); err != nil {
		return nil, err
	}
	value, err := commands[name].query(s.v, args{cmd, s.from})
	if err != nil {
		return nil, commandError(cmd, err)
	}
	return value, nil
}

func (s cephSource) Map(epoch osdmap.Epoch) (*osdmap.Map, error) {
	st := s.v.st
	if m, ok := st.MapAt(cmp.Or(epoch, st.Epoch())); ok {
		return m, nil
	}
	return nil, notFound("epoch %d: only the maps from %d to %d are kept", epoch, st.base.Epoch(), st.Epoch())
}
