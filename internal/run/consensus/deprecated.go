package consensus

// ErrNoRoom is the 0.1 name of ErrNoSpace.
//
// Deprecated: use ErrNoSpace.
var ErrNoRoom = ErrNoSpace
