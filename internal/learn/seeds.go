package learn

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
)

// PublicSeeds is the number of seeds that students test with: 1, 2 and so on.
const PublicSeeds = 20

// hiddenSeeds is the number of additional seeds derived from a teacher's secret.
const hiddenSeeds = 30

// Seeds returns the public seeds.
func Seeds() []uint64 {
	seeds := make([]uint64, PublicSeeds)
	for i := range seeds {
		seeds[i] = uint64(i) + 1
	}
	return seeds
}

// HiddenSeeds returns the public seeds and those derived from a teacher's secret. The hidden seeds cannot be computed
// without the secret, and differ for each lab and each value of group. zeph learn passes the lab's Name as the group, so
// that all students get the same seeds.
func HiddenSeeds(secret []byte, lab int, group string) []uint64 {
	seeds := Seeds()
	for i := range hiddenSeeds {
		mac := hmac.New(sha256.New, secret)
		fmt.Fprintf(mac, "zeph learn\n%d\n%q\n%d\n", lab, group, i)
		// Keep 48 bits, so that the seed is exactly representable as a JSON number, and set bit 32, so that it cannot
		// equal a public seed.
		seeds = append(seeds, binary.BigEndian.Uint64(mac.Sum(nil))>>16|1<<32)
	}
	return seeds
}
