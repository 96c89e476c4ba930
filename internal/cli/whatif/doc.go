// Package whatif shows what data an osdmap change would move, before the change is made.
//
// An Edit computes the hypothetical next map, and package placement compares it with the current one. If the cluster's
// balancer is on, balance.Predict adds its plan first. "zeph whatif" prints the full comparison. Commands that change a
// cluster use RunChange, which prints a summary first and handles --dry-run.
package whatif
