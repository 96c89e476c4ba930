package core

import "time"

// Dice make the random choices of one owner, such as a simulated node or disk. They start afresh at each instant, from a
// hash of the seed, the owner and the time. One more choice therefore changes no later one, as it would if they all came
// from one sequence.
type Dice struct {
	key     uint64        // stands for the seed and the owner
	instant time.Duration // when rand was last seeded
	rand    Rand
}

// DiceFor returns the dice for a seed and an owner.
func DiceFor(seed uint64, owner string) Dice {
	return Dice{key: RandFor(seed, "dice/"+owner).Uint64(), instant: -1}
}

// At returns the generator for an instant. It is valid only until the time advances.
func (d *Dice) At(now time.Duration) *Rand {
	if d.instant != now {
		d.instant = now
		d.rand.Reseed(d.key, uint64(now))
	}
	return &d.rand
}

// Key returns the hash of the seed and the owner.
func (d *Dice) Key() uint64 { return d.key }
