package objecter

import (
	"fmt"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// limitOf describes a step's size limits, or returns "" if it has none.
func limitOf(op wire.StepOp) string {
	const kib, mib = 1 << 10, 1 << 20
	switch op {
	case wire.StepSetXattr:
		return fmt.Sprintf("an object's attribute names and values are limited to %d KiB in total, including the library's own, and a name to %d bytes", store.MaxAttrs/kib, store.MaxAttrName)
	case wire.StepSetOmap:
		return fmt.Sprintf("an omap key is limited to %d bytes, a value to %d KiB, and an object to %d entries", store.MaxRowKey, store.MaxRowValue/kib, store.MaxOmapRows)
	case wire.StepWrite, wire.StepWriteFull, wire.StepAppend, wire.StepTruncate:
		return fmt.Sprintf("an object is limited to %d MiB, and one step of a write to %d MiB", store.MaxObject/mib, store.MaxWrite/mib)
	}
	return ""
}
