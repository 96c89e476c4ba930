package api

import (
	"cmp"
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"zeph/gateway/s3/internal/bucket"
)

// A storage class is only a label: objects of all classes are stored alike, and can be read without a restore.
const (
	classHeader = "x-amz-storage-class"
	extraClass  = "class" // key in Object.Extra; absent for STANDARD
)

// storageClasses lists the storage classes of general purpose buckets, from warmest to coldest. Lifecycle rules can
// only move an object to a class later in the list.
var storageClasses = []types.StorageClass{
	types.StorageClassStandard, types.StorageClassReducedRedundancy, types.StorageClassStandardIa,
	types.StorageClassIntelligentTiering, types.StorageClassOnezoneIa, types.StorageClassGlacierIr,
	types.StorageClassGlacier, types.StorageClassDeepArchive,
}

// classOf returns an object's storage class.
func classOf(o *bucket.Object) types.StorageClass {
	return cmp.Or(types.StorageClass(o.Extra[extraClass]), types.StorageClassStandard)
}

// checkClass rejects a request that names an unknown storage class.
func (r *request) checkClass() error {
	class := types.StorageClass(r.option(classHeader))
	if class != "" && !slices.Contains(storageClasses, class) {
		return invalid("InvalidStorageClass", "The storage class %q is not valid. Use one of %s.", class, storageClasses)
	}
	return nil
}

// withClass adds the storage class that the request asks for to a new object's Extra map.
func withClass(ctx context.Context, extra map[string][]byte) map[string][]byte {
	if class := header(ctx, classHeader); class != "" && class != string(types.StorageClassStandard) {
		return with(extra, extraClass, []byte(class))
	}
	return extra
}
