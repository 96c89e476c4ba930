package pgview

import "zeph/pkg/wire"

// The kinds of routine traffic. The protocol needs it, but it decides nothing about the PG's data.
const (
	mapSpreads  = "the new map spreads"
	monsRelay   = "the monitors handle requests"
	bookkeeping = "the OSDs do their bookkeeping"
)

// routineOf returns the kind of routine traffic that a message belongs to, or "" if it deserves a step of its own.
func routineOf(t wire.Type, isReply bool) string {
	switch t {
	case wire.TypeMapHint, wire.TypeGetMaps, wire.TypeMaps:
		return mapSpreads
	case wire.TypeForward:
		return monsRelay
	case wire.TypeFailure, wire.TypeCutOff, wire.TypeBoot, wire.TypeGoodbye, wire.TypeUpThru, wire.TypePGTemp:
		if isReply { // what counts is the map that the request leads to
			return monsRelay
		}
	case wire.TypePGHistory, wire.TypePGHistoryAck, wire.TypePGReserve:
		return bookkeeping
	}
	return ""
}
