package store

// MeasureOmap computes Reader.OmapBytes by reading the whole omap, for a Reader that does not know the size.
func MeasureOmap(r Reader, k Key) (uint64, error) {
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
