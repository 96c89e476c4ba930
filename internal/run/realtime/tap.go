package realtime

import (
	"encoding/json"
	"strconv"
	"strings"

	"zeph/internal/core"
	"zeph/internal/net/messenger"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// readTap executes a core.Tap effect, returning the captured messages that it selects.
func (w *World) readTap(e *core.Tap) core.Answered {
	from, filter, err := tapFilter(e.Args)
	if err != nil {
		return core.Answered{Token: e.Token, Err: err}
	}
	b, err := json.Marshal(w.tap.Read(from, filter))
	return core.Answered{Token: e.Token, Body: &wire.CommandReply{Size: uint64(len(b))}, Bulk: b, Err: err}
}

// tapFilter parses the arguments of the tap command.
func tapFilter(args []wire.Setting) (from uint64, f *messenger.TapFilter, err error) {
	f = &messenger.TapFilter{}
	for _, a := range args {
		switch a.Name {
		case "from":
			from, err = strconv.ParseUint(a.Value, 10, 64)
		case "types":
			for name := range strings.SplitSeq(a.Value, ",") {
				t, ok := wire.ParseType(name)
				if !ok {
					return 0, nil, wire.NotFound.Errorf("type %q: no such message type", name)
				}
				f.Types = append(f.Types, t)
			}
		case "pg":
			f.HasPG = true
			f.PG, err = osdmap.ParsePGID(a.Value)
		case "pool":
			var n uint64
			n, err = strconv.ParseUint(a.Value, 10, 32)
			f.Pool = osdmap.PoolID(n)
		case "object":
			f.Object = a.Value
		case "mon": // the monitor has already used this argument to route the command
		default:
			return 0, nil, wire.Malformed.Errorf("tap: unknown argument %q; expected from, types, pg, pool, object or mon", a.Name)
		}
		if err != nil {
			return 0, nil, wire.Malformed.Errorf("%s %q: %v", a.Name, a.Value, err)
		}
	}
	return from, f, nil
}
