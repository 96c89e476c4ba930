package mon

// Length is the name that Duration had in release 0.1.
//
// Deprecated: use Duration.
const Length = Duration
