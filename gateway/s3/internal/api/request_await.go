package api

// A request that is stuck in an inactive PG keeps its slot, its memory and its part of the cluster client's budget. So
// requests first wait, holding nothing, until the index shards that they need have replied. A few may skip that, which
// saves a round trip while the gateway has little to do.
const (
	maxUnchecked  = 32
	listingWeight = 8 // a listing counts as this many, because it reads every shard and takes more memory
)

// indexListings lists the operations that scan a bucket's index.
const indexListings = "ListObjects ListObjectsV2 ListObjectVersions ListMultipartUploads"

// awaitIndex waits until the index is ready for the request, unless the request may go unchecked.
func (r *request) awaitIndex() error {
	length := r.Request().Header.ContentLength()
	hasLargeDocument := !r.op.streams() && length > freeMemory
	// A short batch may need only healthy shards.
	needsAllShards := lists(indexListings, r.op.name) || (r.op.name == "DeleteObjects" && hasLargeDocument)
	if r.key == "" && !needsAllShards {
		return nil
	}
	if !hasLargeDocument { // one of those can fill its share
		weight := int64(1)
		if needsAllShards || lists(largeResponses, r.op.name) {
			weight = listingWeight
		}
		if h, err := r.take(r.shares.unchecked, weight, nil); err == nil {
			r.holds.unchecked = h
			return nil
		}
	}
	return r.withoutSlot(func() error {
		// The request's own context would keep the bucket as it is now, before the wait.
		return apiError(r.shared.store.AwaitIndex(r.shared.ctx, r.bucket, r.key), subject{bucket: r.bucket})
	})
}
