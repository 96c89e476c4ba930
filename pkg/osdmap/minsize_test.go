package osdmap

import "testing"

func TestDefaultMinSize(t *testing.T) {
	for _, tt := range []struct{ k, size, want uint32 }{
		{0, 1, 1}, {0, 2, 2}, {0, 3, 2}, {0, 4, 2}, {0, 5, 3}, {2, 3, 2}, {2, 4, 3}, {8, 11, 9},
	} {
		p := Pool{K: tt.k, Size: tt.size}
		if got := p.DefaultMinSize(); got != tt.want {
			t.Errorf("k %d, size %d: min_size %d, want %d", tt.k, tt.size, got, tt.want)
		}
	}
}

func TestSetSize(t *testing.T) {
	for _, tt := range []struct{ size, minSize, newSize, want uint32 }{
		{1, 1, 2, 2}, {3, 2, 2, 2}, {5, 3, 2, 2}, {4, 4, 2, 2}, {3, 1, 2, 2}, // no way to a pair gives 1
		{2, 1, 2, 1}, // the size does not change
		{2, 1, 3, 2}, {2, 2, 1, 1}, {3, 2, 5, 3}, {5, 3, 4, 2}, {4, 3, 3, 3},
	} {
		p := Pool{Size: tt.size, MinSize: tt.minSize}
		p.SetSize(tt.newSize)
		if p.Size != tt.newSize || p.MinSize != tt.want {
			t.Errorf("%+v: size %d, min_size %d", tt, p.Size, p.MinSize)
		}
	}
}
