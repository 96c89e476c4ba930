// Package blocking limits the threads that wait for local files.
//
// A goroutine in a system call on a file occupies a thread, and the runtime aborts if it cannot start another. A command
// that keeps hundreds of requests in flight therefore passes its file operations through this package. Operations that
// a mutex already serializes need not, and should not, because they would queue for a turn while they hold the mutex.
package blocking

// Limit is the number of operations that run at a time in this process. Concurrent calls of fsync share a journal
// commit, and a network file system needs many calls in flight to hide its latency.
const Limit = 64

var turns = make(chan struct{}, Limit)

// Do waits for a turn, and calls operate. That must not wait for the cluster, or for another turn.
func Do(operate func()) {
	turns <- struct{}{}
	defer func() { <-turns }()
	operate()
}

// Call is like Do, for an operation that can fail.
func Call(operate func() error) (err error) {
	Do(func() { err = operate() })
	return err
}

// Get is like Do, for an operation that has a result.
func Get[T any](operate func() (T, error)) (result T, err error) {
	Do(func() { result, err = operate() })
	return result, err
}
