package mon

// list is an immutable sequence that grows at the end and is trimmed from the front. Lists share their common elements,
// so a new state costs little more memory than the elements it adds.
type list[T any] struct {
	start  uint64 // sequence number of the first element
	n      int
	skip   int   // elements trimmed from the first chunk
	chunks [][]T // every chunk but the last is full
}

const chunkLen = 64

// listFrom returns an empty list whose first element will have sequence number start.
func listFrom[T any](start uint64) list[T] { return list[T]{start: start} }

// end returns the sequence number that the next element will get.
func (l list[T]) end() uint64 { return l.start + uint64(l.n) }

// appended returns a new list with v added at the end.
func (l list[T]) appended(v T) list[T] {
	chunks := append(make([][]T, 0, len(l.chunks)+1), l.chunks...)
	if last := len(chunks) - 1; last >= 0 && len(chunks[last]) < chunkLen {
		old := chunks[last]
		chunks[last] = append(append(make([]T, 0, len(old)+1), old...), v)
	} else {
		chunks = append(chunks, []T{v})
	}
	return list[T]{start: l.start, n: l.n + 1, skip: l.skip, chunks: chunks}
}

// from returns the list without the elements whose sequence numbers are less than start.
func (l list[T]) from(start uint64) list[T] {
	if start <= l.start {
		return l
	}
	if start >= l.end() {
		return list[T]{start: max(start, l.end())}
	}
	cut := int(start - l.start)
	whole := (l.skip + cut) / chunkLen
	return list[T]{start: start, n: l.n - cut, skip: (l.skip + cut) % chunkLen, chunks: l.chunks[whole:]}
}

// last returns the newest n elements.
func (l list[T]) last(n int) list[T] {
	if l.n <= n {
		return l
	}
	return l.from(l.end() - uint64(n))
}

// at returns the element with the given sequence number, if present.
func (l list[T]) at(number uint64) (v T, ok bool) {
	if number < l.start || number >= l.end() {
		return v, false
	}
	i := int(number-l.start) + l.skip
	return l.chunks[i/chunkLen][i%chunkLen], true
}

// slice returns the elements, in order.
func (l list[T]) slice() []T {
	s := make([]T, 0, l.n)
	for i, c := range l.chunks {
		if i == 0 {
			c = c[l.skip:]
		}
		s = append(s, c...)
	}
	return s
}

// listOf returns a list of the given elements, numbered from start.
func listOf[T any](start uint64, elements []T) list[T] {
	l := list[T]{start: start, n: len(elements)}
	for len(elements) > 0 {
		n := min(chunkLen, len(elements))
		l.chunks = append(l.chunks, elements[:n:n])
		elements = elements[n:]
	}
	return l
}
