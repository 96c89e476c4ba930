package osdmap

import "errors"

// Errors returned by Apply. When Apply fails, it returns no map.
var (
	ErrEpochGap     = errors.New("change skips an epoch")             // fetch the missing changes first
	ErrEpochRepeat  = errors.New("change repeats an epoch")           // a change was already applied for this epoch
	ErrWrongCluster = errors.New("change belongs to another cluster") // the fsids differ
	ErrUnknownOSD   = errors.New("unknown osd")                       // the map has no such OSD
	ErrUnknownPool  = errors.New("unknown pool")                      // the map has no such pool
	// the PG's number (seed) is >= the pool's pg_num
	ErrUnknownPG   = errors.New("unknown pg")
	ErrUnknownRule = errors.New("unknown rule") // the CRUSH map has no such rule
	// also returned if the resulting map would be invalid
	ErrInvalid = errors.New("change contradicts the map or itself")
)

// Errors returned by DecodeMap and DecodeChange.
var (
	ErrMalformed = errors.New("malformed encoding")
	ErrVersion   = errors.New("unknown encoding version") // the data was written by a newer release
)
