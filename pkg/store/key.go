package store

import (
	"cmp"
	"fmt"
	"math/bits"
	"strings"

	"zeph/pkg/osdmap"
)

// Key names an object.
type Key struct {
	Pool      osdmap.PoolID // 0 for the OSD's own metadata
	Hash      uint32        // selects the object's PG; see placement.Object.Hash
	Namespace string        // empty for the default namespace
	// never empty for a real object; as a range bound, "" sorts before all objects with this hash
	Name string
}

// Compare compares keys by pool, bit-reversed hash, namespace and name.
func (k Key) Compare(other Key) int {
	switch { // the hashes usually differ, so the strings rarely need to be compared
	case k.Pool != other.Pool:
		return cmp.Compare(k.Pool, other.Pool)
	case k.Hash != other.Hash:
		return cmp.Compare(bits.Reverse32(k.Hash), bits.Reverse32(other.Hash))
	case k.Namespace != other.Namespace:
		return strings.Compare(k.Namespace, other.Namespace)
	}
	return strings.Compare(k.Name, other.Name)
}

// Next returns the smallest key after k, which is where a listing resumes.
func (k Key) Next() Key {
	k.Name += "\x00"
	return k
}

// String returns the key for errors and logs, such as 3:1f2e3d4c:ns/name.
func (k Key) String() string {
	name := k.Name
	if k.Namespace != "" {
		name = k.Namespace + "/" + name
	}
	if quoted := fmt.Sprintf("%q", name); len(quoted) != len(name)+2 {
		name = quoted
	}
	return fmt.Sprintf("%d:%08x:%s", k.Pool, k.Hash, name)
}

// check returns an error if no object may have this key.
func (k Key) check() error {
	switch {
	case k.Pool < 0:
		return fmt.Errorf("pool %d: %w", k.Pool, ErrInvalid)
	case k.Name == "":
		return fmt.Errorf("an object needs a name: %w", ErrInvalid)
	case len(k.Name) > MaxName:
		return fmt.Errorf("the name has %d bytes, the limit is %d: %w", len(k.Name), MaxName, ErrTooBig)
	case len(k.Namespace) > MaxNamespace:
		return fmt.Errorf("the namespace has %d bytes, the limit is %d: %w", len(k.Namespace), MaxNamespace, ErrTooBig)
	}
	return nil
}
