package status

// PoolCopy says what zeph backup restore has restored into a pool under another name.
type PoolCopy struct {
	Source string `json:"source"` // the generation's id, a slash and the pool's id in it; empty if there is no record
}
