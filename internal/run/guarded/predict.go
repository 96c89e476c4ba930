package guarded

import (
	"slices"
	"strings"

	"zeph/internal/core/guard"
	"zeph/pkg/client"
	"zeph/pkg/crush"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// A prediction returns the state that a command would produce.
type prediction func(s guard.State, args client.Args) (guard.State, error)

// predictions holds the commands that are sent under the guard. The others either cannot fail guard.Check, or always
// need the operator's confirmation; a test lists them.
var predictions = map[string]prediction{
	"pool create":  func(s guard.State, _ client.Args) (guard.State, error) { return s, nil }, // it holds no data yet
	"pool set":     poolSet,
	"osd out":      edit("osd out", "id", "ids"),
	"osd drain":    edit("osd drain", "id", "ids"),
	"osd reweight": reweight,
	"crush add":    crushAdd,
	"crush move":   edit("crush move", "name", "location"),
	"crush weight": edit("crush weight", "name", "weight"),

	"crush set-device-class": setClass,
	"crush rm-device-class":  setClass,

	"auth rm":   editEntity(func(e *status.AuthEntity, _ client.Args) { *e = status.AuthEntity{} }),
	"auth caps": editEntity(func(e *status.AuthEntity, a client.Args) { e.Caps = map[string]string{"mon": a["mon"]} }),
	"auth untrust": editEntity(func(e *status.AuthEntity, a client.Args) {
		e.Trust = slices.DeleteFunc(slices.Clone(e.Trust), func(r status.AuthRule) bool {
			return a["iss"] == "" || r.Claims["iss"] == a["iss"]
		})
	}),
}

// Covers reports whether a monitor command is sent under the guard.
func Covers(command string) bool { return predictions[command] != nil }

// words returns the values of the named arguments, split at spaces and commas.
func words(args client.Args, names ...string) (all []string) {
	for _, name := range names {
		all = append(all, strings.Fields(strings.ReplaceAll(args[name], ",", " "))...)
	}
	return all
}

// edit predicts a command for which placement.ImagineEdit takes the named arguments, in order.
func edit(command string, names ...string) prediction {
	return func(s guard.State, args client.Args) (guard.State, error) {
		m, err := placement.ImagineEdit(s.Map, append(strings.Fields(command), words(args, names...)...))
		return guard.State{Map: m}, err
	}
}

func reweight(s guard.State, args client.Args) (_ guard.State, err error) {
	for _, id := range words(args, "id") {
		if s.Map, err = placement.ImagineEdit(s.Map, []string{"osd", "reweight", id, args["weight"]}); err != nil {
			break
		}
	}
	return s, err
}

func poolSet(s guard.State, args client.Args) (_ guard.State, err error) {
	for _, key := range []string{"size", "min_size", "rule", "crush_rule"} {
		value := args[key]
		if args["key"] == key {
			value = args["value"]
		}
		if value != "" && err == nil {
			s.Map, err = placement.ImagineEdit(s.Map, []string{"pool", "set", args["name"], key, value})
		}
	}
	return s, err
}

func crushAdd(s guard.State, args client.Args) (guard.State, error) {
	s, err := edit("crush add", "name", "weight", "location")(s, args)
	if err != nil || args["class"] == "" {
		return s, err
	}
	return setClass(s, client.Args{"ids": args["name"], "class": args["class"]})
}

func setClass(s guard.State, args client.Args) (guard.State, error) {
	change := s.Map.Next(s.Map.Modified())
	change.Crush = s.Map.Crush()
	ids, err := change.Crush.SelectDevices(words(args, "ids")...)
	for _, id := range ids {
		if err == nil {
			change.Crush, err = change.Crush.SetClass(crush.ItemID(id), args["class"])
		}
	}
	if err == nil {
		s.Map, err = s.Map.Apply(change)
	}
	return s, err
}

// editEntity predicts a command that changes the entity in the argument "name".
func editEntity(change func(*status.AuthEntity, client.Args)) prediction {
	return func(s guard.State, args client.Args) (guard.State, error) {
		s.Entities = slices.Clone(s.Entities)
		for i := range s.Entities {
			if s.Entities[i].Entity == args["name"] {
				change(&s.Entities[i], args)
			}
		}
		return s, nil
	}
}
