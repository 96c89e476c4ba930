package store

import (
	"cmp"
	"fmt"
	"strings"

	"zeph/internal/core/bitrev"
	"zeph/pkg/osdmap"
)

// Key names an object.
type Key struct {
	Pool      osdmap.PoolID // 0 for the OSD's own metadata
	Hash      uint32        // selects the object's PG; see placement.Object.Hash
	Namespace string        // empty for the default namespace
	// never empty for a real object; as a range bound, "" sorts before all objects with this hash
	Name string
	// Clone is zero for the live object, which is called the head. For a clone (see Txn.Clone), it is the version that
	// the clone preserves. Clones are ordinary objects that sort directly after their head.
	Clone Version
}

// Head returns the key of the object that k is a clone of, or k itself if it is not a clone.
func (k Key) Head() Key {
	k.Clone = Version{}
	return k
}

// IsClone reports whether k names a clone.
func (k Key) IsClone() bool { return k.Clone != Version{} }

// Compare compares keys by pool, bit-reversed hash, namespace, name and clone.
func (k Key) Compare(other Key) int {
	switch { // the hashes usually differ, so the strings rarely need to be compared
	case k.Pool != other.Pool:
		return cmp.Compare(k.Pool, other.Pool)
	case k.Hash != other.Hash:
		return cmp.Compare(bitrev.Uint32(k.Hash), bitrev.Uint32(other.Hash))
	case k.Namespace != other.Namespace:
		return strings.Compare(k.Namespace, other.Namespace)
	case k.Name != other.Name:
		return strings.Compare(k.Name, other.Name)
	}
	return k.Clone.Compare(other.Clone)
}

// Next returns the smallest key after k, which is where a listing resumes.
func (k Key) Next() Key {
	if k.Clone == LastVersion {
		k.Name, k.Clone = k.Name+"\x00", Version{}
	} else if k.Clone.Seq++; k.Clone.Seq == 0 {
		k.Clone.Epoch++
	}
	return k
}

// String returns the key for errors and logs, such as 3:1f2e3d4c:ns/name, or 3:1f2e3d4c:ns/name@12'345 for a clone.
func (k Key) String() string {
	name := k.Name
	if k.Namespace != "" {
		name = k.Namespace + "/" + name
	}
	if quoted := fmt.Sprintf("%q", name); len(quoted) != len(name)+2 {
		name = quoted
	}
	if k.IsClone() {
		name += "@" + k.Clone.String()
	}
	return fmt.Sprintf("%d:%08x:%s", k.Pool, k.Hash, name)
}

// check returns an error if no object may have this key.
func (k Key) check() error {
	switch {
	case k.Pool < 0:
		return fmt.Errorf("pool %d: %w", k.Pool, ErrInvalid)
	case k.Pool == 0 && k.IsClone():
		return fmt.Errorf("pool 0 cannot have clones: %w", ErrInvalid)
	case k.Name == "":
		return fmt.Errorf("an object needs a name: %w", ErrInvalid)
	case len(k.Name) > MaxName:
		return fmt.Errorf("the name has %d bytes, the limit is %d: %w", len(k.Name), MaxName, ErrTooBig)
	case len(k.Namespace) > MaxNamespace:
		return fmt.Errorf("the namespace has %d bytes, the limit is %d: %w", len(k.Namespace), MaxNamespace, ErrTooBig)
	}
	return nil
}
