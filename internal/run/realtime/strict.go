package realtime

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"os"

	"zeph/pkg/osdmap"
)

// The values of --auth and of ZEPH_AUTH, and also of the settings that StrictSettings names.
const (
	AuthNone  = "none"
	AuthCephx = "cephx"
)

// AuthVariable is the environment variable that says whether new clusters require authentication.
const AuthVariable = "ZEPH_AUTH"

// IsStrict reports whether a new cluster requires authentication, given the value of --auth. If that is empty, the
// environment decides, and the default is true.
func IsStrict(mode string) (bool, error) {
	source := "--auth"
	if mode == "" {
		source, mode = AuthVariable, cmp.Or(os.Getenv(AuthVariable), AuthCephx)
	}
	if mode != AuthNone && mode != AuthCephx {
		return false, fmt.Errorf("%s %q: expected %s or %s", source, mode, AuthNone, AuthCephx)
	}
	return mode == AuthCephx, nil
}

// StrictSettings returns the settings with which a cluster requires all daemons and clients to authenticate.
func StrictSettings() map[string]string {
	return map[string]string{"auth_cluster_required": AuthCephx, "auth_service_required": AuthCephx}
}

// strictMark is the third group of the fsid of a cluster that is created with StrictSettings. Its first digit is the
// UUID version that RFC 9562 leaves to applications, so no random UUID has it. Unlike a key in the cluster file, the
// fsid is in every copy of that file, whichever command wrote it, and every client accepts it.
const strictMark = 0x8ce7

// NewFSID returns a random id for a cluster, which tells its monitors whether to create it with StrictSettings.
func NewFSID(isStrict bool) osdmap.UUID {
	u := NewUUID()
	if isStrict {
		binary.BigEndian.PutUint16(u[6:], strictMark)
	}
	return u
}

// IsStrictFSID reports whether an fsid belongs to a cluster that is created with StrictSettings.
func IsStrictFSID(fsid osdmap.UUID) bool { return binary.BigEndian.Uint16(fsid[6:]) == strictMark }
