package authcmd

import (
	"bytes"
	"os"

	"zeph/internal/cli/app"
	"zeph/internal/cli/localfile"
	"zeph/internal/net/auth"
)

// saveKeyring writes an entity's section to a file. If the file is already a keyring, the rest of it is kept.
func saveKeyring(a *app.App, path string, e *auth.Entry) error {
	text := (&auth.Keyring{Entries: []auth.Entry{*e}}).Encode()
	old, err := replacedContent(path)
	if err != nil {
		return localfile.Error(path, localfile.Cause(err))
	}
	if updated, ok := auth.UpdateKeyring(old, e); ok && !isExported(old) {
		text = updated
	}
	if err := localfile.WriteSecret(path, text); err != nil {
		return err
	}
	if _, err := auth.ParseKeyring(text); err != nil {
		a.Warn("%s cannot be used until you correct it: %v", path, err)
	}
	return nil
}

// replacedContent returns the existing content that a write to path would overwrite. It returns nil for a new file, a
// pipe or an open file descriptor such as /dev/stdout.
func replacedContent(path string) ([]byte, error) {
	at, info, open, err := localfile.FollowLinks(path)
	if err != nil || open || info == nil || !info.Mode().IsRegular() {
		return nil, nil // ignore err: the subsequent write to the file will report it
	}
	return os.ReadFile(at)
}

// isExported reports whether a file is exactly what --out writes for one entity. Such a file is replaced rather than
// merged. Otherwise, a script that reuses one file to export several keys would give each client the keys of all
// earlier clients.
func isExported(text []byte) bool {
	ring, err := auth.ParseKeyring(text)
	return err == nil && len(ring.Entries) == 1 && ring.Entries[0].Name != auth.MonName &&
		bytes.Equal(text, (&auth.Keyring{Entries: ring.Entries}).Encode())
}
