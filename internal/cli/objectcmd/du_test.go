package objectcmd

import (
	"fmt"
	"testing"

	_ "zeph/internal/test/testenv"
)

// TestManyDirs checks that du needs little memory, however many directories there are.
func TestManyDirs(t *testing.T) {
	t.Parallel()
	f := dirTotals{base: 2, depth: 3, most: 10, used: map[string]*dirUse{}}
	for i := range 1000 {
		f.add(fmt.Sprintf("x/a%d/b%d/c%d/o", i%2, i%4, i), 10)
	}
	if f.depth != 2 || len(f.used) != 6 || *f.used["x/a0/"] != (dirUse{Objects: 500, Bytes: 5000}) {
		t.Errorf("depth %d: %v", f.depth, f.used)
	}
	for i := range 20 {
		f.add(fmt.Sprintf("x/other%d/o", i), 1)
	}
	if f.depth != 0 || len(f.used) != 0 {
		t.Errorf("depth %d: %v", f.depth, f.used)
	}
}
