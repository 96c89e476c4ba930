package core

// Rare is a hook that counts, by name, how often each rare state is reached. Simulations use it to measure their
// coverage. In daemons it is nil and counts nothing.
type Rare func(state string)

// Sometimes records that the named state was reached.
func (r Rare) Sometimes(state string) {
	if r != nil {
		r(state)
	}
}
