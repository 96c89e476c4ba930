// Package smalldisk runs a test on a small file system that it can fill to the last byte. It needs Linux.
package smalldisk
