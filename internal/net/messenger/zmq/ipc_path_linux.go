package zmq

// maxSocketPath is the maximum length of a Unix socket path or abstract name, in bytes.
const maxSocketPath = 107
