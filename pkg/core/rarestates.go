package core

// Rare counts how often a rare state is reached, by the name of the state. Simulations use it to measure their
// coverage. In daemons it is nil and counts nothing.
type Rare func(state string)

// Sometimes counts a state that was reached.
func (r Rare) Sometimes(state string) {
	if r != nil {
		r(state)
	}
}
