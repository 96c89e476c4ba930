package cephreply

import (
	"strconv"
	"strings"

	"zeph/pkg/status"
)

func isChanged(s status.Setting) bool { return s.Who != "default" }

// unitValues maps the unit suffix of a setting to its value in seconds or bytes.
var unitValues = map[string]uint64{"s": 1, "m": 60, "h": 3600, "K": 1 << 10, "M": 1 << 20, "G": 1 << 30}

// withoutUnits converts durations to seconds and sizes to bytes, which is how Ceph prints them.
func withoutUnits(s status.Setting) status.Setting {
	convert := func(value string) string {
		unit := strings.TrimLeft(value, "0123456789")
		switch n, err := strconv.ParseUint(strings.TrimSuffix(value, unit), 10, 32); {
		case err != nil:
		case unit == "ms":
			return (status.Decimal(n) * status.Unit / 1000).String()
		case unitValues[unit] != 0:
			return strconv.FormatUint(n*unitValues[unit], 10)
		}
		return value
	}
	s.Value, s.Default = convert(s.Value), convert(s.Default)
	return s
}

func configDump(q *request) Reply {
	return Reply{JSON: each(only(each(ask[status.Config](q, "config ls", nil).Settings, withoutUnits), isChanged), func(s status.Setting) object {
		return object{"section": s.Who, "name": s.Name, "value": s.Value, "level": "advanced", "can_update_at_runtime": true, "mask": ""}
	})}
}

// settings returns the settings of a daemon, or only the one that the argument "key" names.
func (q *request) settings(who string) []status.Setting {
	args := Args{"who": strings.TrimSuffix(who, ".*")}
	if key := q.args["key"]; key != "" {
		args["name"] = strings.ReplaceAll(key, "-", "_")
	}
	return each(ask[status.Config](q, "config get", args).Settings, withoutUnits)
}

func configNames(q *request) Reply {
	return listed(each(q.settings("global"), func(s status.Setting) string { return s.Name }))
}

func configHelp(q *request) Reply {
	all := q.settings("global")
	if len(all) == 0 {
		return Reply{}
	}
	s := all[0]
	return Reply{
		JSON: object{"name": s.Name, "level": "advanced", "desc": s.Doc, "default": number(s.Default), "can_update_at_runtime": true},
		Text: sprintf("%s - %s\n  Default: %s\n  Can update at runtime: true", s.Name, s.Doc, s.Default),
	}
}

// number returns a setting's value as a number if it is one, and otherwise unchanged.
func number(value string) any {
	var d status.Decimal
	if d.UnmarshalJSON([]byte(value)) != nil || d.String() != value {
		return value
	}
	return d
}

// bareValue is the reply for a single setting, which Ceph prints without quotes in every format.
func bareValue(all []status.Setting) Reply {
	return Reply{Text: lines(all, func(s status.Setting) string { return s.Value })}
}

// configGet returns one setting of a daemon or, without a key, all settings that were explicitly set for that daemon.
func configGet(q *request) Reply {
	all := q.settings(q.args["who"])
	if q.args["key"] != "" {
		return bareValue(all)
	}
	byName, rows := object{}, [][]any(nil)
	for _, s := range only(all, isChanged) {
		byName[s.Name] = object{"value": s.Value, "section": s.Who, "mask": object{}, "can_update_at_runtime": true}
		rows = append(rows, []any{s.Who, "", "advanced", s.Name, s.Value})
	}
	return Reply{JSON: byName, Text: sprintf("%s", table("WHO<|MASK<|LEVEL<|OPTION<|VALUE<|RO<", rows))}
}

// configShow returns one setting of a daemon, or all of them with their sources.
func configShow(q *request) Reply {
	all := q.settings(q.args["who"])
	if q.args["key"] != "" {
		return bareValue(all)
	}
	source := func(s status.Setting) string {
		if isChanged(s) {
			return "mon"
		}
		return "default"
	}
	return Reply{
		JSON: each(all, func(s status.Setting) object { return object{"name": s.Name, "value": s.Value, "source": source(s)} }),
		Text: sprintf("%s", table("NAME<|VALUE<|SOURCE<|OVERRIDES<|IGNORES<", each(all, func(s status.Setting) []any {
			return []any{s.Name, s.Value, source(s)}
		}))),
	}
}

func daemonConfig(q *request) Reply {
	return q.tell(func(d daemon) object {
		values := object{}
		for _, s := range q.settings(d.name) {
			values[s.Name] = s.Value
		}
		return values
	})
}
