package wire

// Encrypt is the 0.1 name of Sealed.
//
// Deprecated: use Sealed.
const Encrypt = Sealed
