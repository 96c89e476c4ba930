package zmq

import (
	"maps"
	"math/rand/v2"
	"slices"
)

// Handshakes for the tests that attack a whole messenger from another package.

// BadHandshakes returns handshakes that a ROUTER rejects: invalid greetings, and valid greetings with an invalid READY.
func BadHandshakes() map[string][]byte {
	all := make(map[string][]byte)
	for name, bad := range badGreetings {
		all["greeting, "+name] = bad.sent
	}
	for name, bad := range badReadys {
		all["READY, "+name] = slices.Concat(greeting(), bad.sent)
	}
	return all
}

// MutatedHandshakes returns n DEALER handshakes, each with up to three random mutations in its READY command.
func MutatedHandshakes(rng *rand.Rand, n int) [][]byte {
	names := slices.Sorted(maps.Keys(goodReadys))
	all := make([][]byte, n)
	for i := range all {
		sent := slices.Clone(goodReadys[names[rng.IntN(len(names))]])
		for range 1 + rng.IntN(3) {
			sent = mutate(rng, sent)
		}
		all[i] = slices.Concat(greeting(), sent)
	}
	return all
}
