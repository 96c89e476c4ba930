package pg

import (
	"bytes"

	"zeph/pkg/wire"
)

// omitZeros returns the data to push for a part, and adjusts the part's offset (10.10).
func omitZeros(p *wire.PGPush, data []byte) (kept []byte, isCopy bool) {
	from, end := nonzeroBlocks(p.Offset, data)
	isWorthCopying := end-from < len(data)-len(data)/8
	if !isWorthCopying {
		return data, false
	}
	p.Offset += uint64(from)
	return append(kept, data[from:end]...), true // a slice would pin more memory than the message is charged for
}

// nonzeroBlocks returns the range of data that is left without the blocks of zeros at its start and its end. off is the
// data's offset in its object. addData makes the same writes from that range as from all of the data.
func nonzeroBlocks(off uint64, data []byte) (from, end int) {
	for at := 0; at < len(data); {
		next := min(len(data), at+int(wholeBlocks(off+uint64(at), 1)))
		if !bytes.Equal(data[at:next], zeroBlock[:next-at]) {
			if end == 0 {
				from = at
			}
			end = next
		}
		at = next
	}
	return from, end
}
