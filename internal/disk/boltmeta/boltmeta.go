// Package boltmeta verifies that a bbolt file is unchanged since its last commit, and repairs single-bit errors. It
// does so before bbolt opens the file, because bbolt validates little of what it reads and overwrites any page that it
// believes to be free.
//
// A file has two meta pages, which commits write alternately:
//
//	page 0  header 16 bytes, meta 64 bytes: the root of the tree of an even commit, and a checksum
//	page 1  the same for an odd commit
//
// Bbolt ignores a meta page with a bad checksum and uses the newest valid one. That is correct for a commit interrupted
// by a crash, which was never acknowledged. But if a meta page is corrupted after its commit, the file silently rolls
// back by one commit. In practice a crash never leaves a bad checksum, because the contents of a meta page fit in its
// first sector, which disks write atomically. A bad checksum therefore always means corruption; see Check.
//
// No other page has a checksum. Repair validates the other pages by cross-checking them against each other.
package boltmeta

import (
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"syscall"

	"go.etcd.io/bbolt"

	"zeph/internal/disk/filesystem"
)

// PanicError holds the value of a panic in bbolt, which is caused by a corrupt or unreadable page.
type PanicError struct{ Value any }

// Error describes the panic.
func (e *PanicError) Error() string {
	return fmt.Sprintf("a page is corrupt or cannot be read: %v", e.Value)
}

// Guard runs a function that uses bbolt and converts its panics to a *PanicError. This includes the memory fault that
// an unreadable page causes, since bbolt memory-maps its file. Guard does not cover goroutines that the function
// starts.
func Guard(do func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			err = &PanicError{p}
		}
	}()
	return do()
}

// Open opens a file with bbolt. If bbolt panics, Open closes the file, which also releases its
// lock.
func Open(name string, mode os.FileMode, options bbolt.Options) (db *bbolt.DB, err error) {
	open, file := options.OpenFile, (*os.File)(nil)
	if open == nil {
		open = os.OpenFile
	}
	options.OpenFile = func(name string, flag int, mode os.FileMode) (f *os.File, err error) {
		file, err = open(name, flag, mode)
		return file, err
	}
	err = Guard(func() error {
		db, err = bbolt.Open(name, mode, &options)
		if errors.Is(err, syscall.ENODEV) {
			err = filesystem.SharedMaps.Explain(name, err)
		} else {
			err = filesystem.Locks.Explain(name, err)
		}
		return err
	})
	if panicked := (*PanicError)(nil); errors.As(err, &panicked) && file != nil {
		return nil, errors.Join(err, file.Close())
	}
	return db, err
}

// View runs a function in a read-only transaction.
func View(db *bbolt.DB, read func(*bbolt.Tx) error) error {
	return Guard(func() error { return db.View(read) })
}

// Update runs a function in a read-write transaction and commits it. After an error or a panic, the caller must close
// db without using it again. Update does not call bbolt's DB.Update, because that method reloads the freelist after a
// panic and may then panic again in another goroutine.
func Update(db *bbolt.DB, write func(*bbolt.Tx) error) error {
	return Guard(func() error {
		tx, err := db.Begin(true)
		if err != nil {
			return err
		}
		defer func() { _ = Guard(tx.Rollback) }() // does nothing after a commit
		if err := write(tx); err != nil {
			return err
		}
		return tx.Commit()
	})
}
