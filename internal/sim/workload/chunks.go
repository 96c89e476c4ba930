package workload

import (
	"fmt"
	"hash/crc32"
	"strconv"

	"zeph/internal/sim/scenario"
	"zeph/pkg/store"
)

// chunkSize is the size of the objects into which clients split a larger object, or a block device.
const chunkSize = scenario.MaxPut

// ChunkWindow is the number of chunks of one request that are in flight at once, as in the client library.
const ChunkWindow = 4

// Chunks returns the number of chunks that the request touches.
func (r *Request) Chunks() int {
	return int((r.Offset+max(1, r.Size)-1)/chunkSize-r.Offset/chunkSize) + 1
}

// Chunk returns the part of the request for the ith chunk that it touches. An object's first chunk has the object's
// name.
func (r *Request) Chunk(i int) Request {
	part, index := *r, r.Offset/chunkSize+int64(i)
	start := index * chunkSize
	part.Offset = max(r.Offset-start, 0)
	part.Size = min(r.Offset+r.Size-start, chunkSize) - part.Offset
	if index > 0 {
		part.Object += ".chunk." + strconv.FormatInt(index, 10)
	}
	if len(part.Object) > store.MaxName { // an S3 key alone may have that length
		part.Object = fmt.Sprintf("%.200s.%08x.%d", r.Object, crc32.ChecksumIEEE([]byte(r.Object)), index)
	}
	return part
}
