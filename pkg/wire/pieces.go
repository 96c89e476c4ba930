package wire

import (
	"encoding/hex"
	"fmt"
	"strings"
)

// PiecesNamespace is the namespace of the pieces of large objects. Those of objects outside of the default namespace have one of
// their own: a slash and that namespace follow. docs/reference/striping.md describes them.
const PiecesNamespace = ".zeph.pieces"

const generationSize = 32

// PieceNameExtra is how much longer the name of a piece is than that of its object.
const PieceNameExtra = generationSize + 1 + 8 + 1

// PieceName returns the name of a piece. The generation has 32 hexadecimal digits.
func PieceName(generation string, i uint64, object string) string {
	return fmt.Sprintf("%s.%08x.%s", generation, i, object)
}

// Piece tells what a piece belongs to: a generation of a large object.
type Piece struct {
	Namespace, Object string
	Generation        string
}

// PieceOf returns the piece with a namespace and a name. It returns false if an object with these is not a piece.
func PieceOf(namespace, name string) (Piece, bool) {
	of, ok := NamespaceOfPieces(namespace)
	if !ok || len(name) <= PieceNameExtra || name[generationSize] != '.' || name[PieceNameExtra-1] != '.' {
		return Piece{}, false
	}
	var generation [generationSize / 2]byte
	_, err := hex.Decode(generation[:], []byte(name[:generationSize]))
	return Piece{Namespace: of, Object: name[PieceNameExtra:], Generation: name[:generationSize]}, err == nil
}

// NamespaceOfPieces returns the namespace of the objects whose pieces are in a namespace. It returns false if that is not one for
// pieces.
func NamespaceOfPieces(namespace string) (string, bool) {
	of, ok := strings.CutPrefix(namespace, PiecesNamespace)
	if !ok || of == "" {
		return "", ok
	}
	return of[1:], of[0] == '/' && len(of) > 1
}
