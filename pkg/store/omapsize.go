package store

// OmapSizer is implemented by Readers that can report the size of an omap without copying it.
type OmapSizer interface {
	// OmapBytes returns the total length of the keys and values in an object's omap.
	OmapBytes(k Key) (uint64, error)
}

// OmapBytes returns the total length of the keys and values in an object's omap. Unless r is an OmapSizer, it reads the
// whole omap.
func OmapBytes(r Reader, k Key) (uint64, error) {
	if sizer, ok := r.(OmapSizer); ok {
		return sizer.OmapBytes(k)
	}
	var sum uint64
	for from := ""; ; {
		rows, more, err := r.Omap(k, from, "", 0)
		if err != nil {
			return 0, err
		}
		for _, row := range rows {
			sum += uint64(len(row.Key) + len(row.Value))
		}
		if !more {
			return sum, nil
		}
		from = AfterRow(rows[len(rows)-1].Key)
	}
}
