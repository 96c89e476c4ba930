package policyproc

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"zeph/internal/sim/policy"
	"zeph/pkg/wire"
)

// ownNamespace is where a policy's objects are by default. The workload's are in the namespace "".
const ownNamespace = "policy"

// Limits on a request, in bytes.
const (
	maxName     = 200
	maxWrite    = 4 << 20
	maxReturned = 64 << 10 // data in a reply
)

// zeros is the data of the writes that give only a size.
var zeros = sync.OnceValue(func() []byte { return make([]byte, maxWrite) })

// request returns the client request that an effect asks for.
func (e *effect) request() (*policy.Request, error) {
	r := &policy.Request{Op: e.Op, Pool: e.Pool, Namespace: ownNamespace, Name: e.Object, IfAbsent: e.IfAbsent}
	if e.Namespace != nil {
		r.Namespace = *e.Namespace
	}
	needsData := e.Op == policy.Write || e.Op == policy.Append
	isConditional := e.IfAbsent || e.IfVersion != nil
	switch {
	case !slices.Contains([]policy.Op{policy.Read, policy.Stat, policy.Write, policy.Append, policy.Remove}, e.Op):
		return nil, errors.New("op: expected read, stat, write, append or remove")
	case r.Pool == "" || r.Name == "" || max(len(r.Pool), len(r.Name), len(r.Namespace)) > maxName:
		return nil, fmt.Errorf("expected a pool and an object, whose names have 1 to %d bytes", maxName)
	case strings.HasPrefix(r.Namespace, ".zeph"):
		return nil, errors.New("namespace: names that start with .zeph are reserved")
	case r.Namespace == "" && e.Op.Modifies():
		return nil, errors.New(`namespace: "" has the workload's objects, which a policy may only read`)
	case needsData && (e.Data == nil) == (e.Size == nil):
		return nil, fmt.Errorf("%s needs either data or size", e.Op)
	case !needsData && (e.Data != nil || e.Size != nil):
		return nil, fmt.Errorf("%s takes neither data nor size", e.Op)
	case isConditional && !e.Op.Modifies():
		return nil, fmt.Errorf("%s takes no condition", e.Op)
	case e.IfAbsent && (e.IfVersion != nil || e.Op == policy.Remove):
		return nil, errors.New("if_absent can never hold together with if_version or remove")
	case e.Size != nil && *e.Size > maxWrite:
		return nil, fmt.Errorf("size: expected at most %d", maxWrite)
	case e.Size != nil:
		r.Data = zeros()[:*e.Size]
	case e.Data != nil:
		r.Data = []byte(*e.Data)
	}
	if e.IfVersion != nil {
		v := new(wire.PGVersion)
		if _, err := fmt.Sscanf(*e.IfVersion, "%d'%d", &v.Epoch, &v.Seq); err != nil || v.String() != *e.IfVersion {
			return nil, errors.New(`if_version: expected the version from an earlier reply, such as "12'3"`)
		}
		r.IfVersion = v
	}
	return r, nil
}

// objectValue returns the value in the reply to a request that has succeeded.
func objectValue(op policy.Op, o policy.Object) map[string]any {
	value := map[string]any{"version": o.Version.String()}
	if !op.Modifies() {
		value["size"] = o.Size
	}
	isText := len(o.Data) <= maxReturned && utf8.Valid(o.Data) && bytes.IndexByte(o.Data, 0) < 0
	if op == policy.Read && isText {
		value["data"] = string(o.Data)
	}
	return value
}

// requestCauses explains the usual errors of a request, which the simulator's client and a lab's would word differently.
var requestCauses = []struct {
	err   error
	cause string
}{
	{wire.NoPool, "the pool does not exist"}, {wire.NotFound, "the object does not exist"},
	{wire.Exists, "the object exists"}, {wire.Mismatch, "the object has another version"},
}

// requestError is errorOf for a request.
func requestError(r *policy.Request, err error) *replyError {
	e := errorOf(err)
	if !e.isRejection() {
		return e
	}
	for _, known := range requestCauses {
		if errors.Is(err, known.err) {
			e.Text = fmt.Sprintf("%s %s in pool %s: %s", r.Op, r.Name, r.Pool, known.cause)
			break
		}
	}
	return e
}
