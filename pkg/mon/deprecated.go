package mon

// Length is the 0.1 name of Duration.
//
// Deprecated: use Duration.
const Length = Duration
