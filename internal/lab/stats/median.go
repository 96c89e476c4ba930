package stats

import "slices"

// Median returns the middle value, or the mean of the two middle values. It returns 0 for an empty list.
func Median(values []float64) float64 {
	if len(values) == 0 {
		return 0
	}
	v := slices.Sorted(slices.Values(values))
	n := len(v)
	return (v[(n-1)/2] + v[n/2]) / 2
}
