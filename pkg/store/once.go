package store

// OnceReader is implemented by Readers that have a cheaper way to read data that will not be needed again soon, such as
// the data that recovery copies.
type OnceReader interface {
	// ReadOnce is like Reader.Read, but may bypass caches.
	ReadOnce(dst []byte, k Key, off, n uint64) ([]byte, Info, error)
}

// ReadOnce calls r.ReadOnce if r is a OnceReader, and r.Read otherwise.
func ReadOnce(r Reader, dst []byte, k Key, off, n uint64) ([]byte, Info, error) {
	if once, ok := r.(OnceReader); ok {
		return once.ReadOnce(dst, k, off, n)
	}
	return r.Read(dst, k, off, n)
}
