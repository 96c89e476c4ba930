package wire

import (
	"encoding/hex"
	"fmt"
	"strings"
)

// PiecesNamespace is the namespace for the chunks (pieces) of large objects. For an object in a non-default namespace
// NS, the chunks are in PiecesNamespace + "/" + NS. See docs/reference/striping.md.
const PiecesNamespace = ".zeph.pieces"

const generationSize = 32

// PieceNameExtra is the number of bytes that a chunk's name adds to the name of its object.
const PieceNameExtra = generationSize + 1 + 8 + 1

// PieceName returns the name of chunk i of a large object. generation is the id of the object's generation, as 32
// hexadecimal digits.
func PieceName(generation string, i uint64, object string) string {
	return fmt.Sprintf("%s.%08x.%s", generation, i, object)
}

// Piece identifies the large object that a chunk belongs to, and the generation of that object.
type Piece struct {
	Namespace, Object string
	Generation        string
}

// PieceOf parses the namespace and name of a chunk. It returns false if they do not name a chunk.
func PieceOf(namespace, name string) (Piece, bool) {
	of, ok := NamespaceOfPieces(namespace)
	if !ok || len(name) <= PieceNameExtra || name[generationSize] != '.' || name[PieceNameExtra-1] != '.' {
		return Piece{}, false
	}
	var generation [generationSize / 2]byte
	_, err := hex.Decode(generation[:], []byte(name[:generationSize]))
	return Piece{Namespace: of, Object: name[PieceNameExtra:], Generation: name[:generationSize]}, err == nil
}

// NamespaceOfPieces maps a chunk namespace to the namespace of the objects that own the chunks. It returns false if
// namespace is not a chunk namespace.
func NamespaceOfPieces(namespace string) (string, bool) {
	of, ok := strings.CutPrefix(namespace, PiecesNamespace)
	if !ok || of == "" {
		return "", ok
	}
	return of[1:], of[0] == '/' && len(of) > 1
}
