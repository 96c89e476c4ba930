package auth

import (
	"bytes"
	"reflect"
	"strings"
	"testing"

	"zeph/pkg/caps"
)

func TestKeyringKeepsContent(t *testing.T) {
	t.Parallel()
	ring := FirstKeys(map[string]string{"auth_cluster_required": "cephx", "auth_service_required": "none"})
	ring.Entries = append(ring.Entries, Entry{
		Name: "client.app", Key: NewKey(), Cluster: []ClusterPublic{NewClusterKey().Public(), NewClusterKey().Public()}, Ticket: []byte("ticket"),
		Caps: map[caps.Service]string{caps.OSD: `allow r pool="a \b", allow r object_prefix='"'`},
	})
	again, err := ParseKeyring(ring.Encode())
	if err != nil || !reflect.DeepEqual(ring, again) {
		t.Errorf("%v\ngot  %s\nwant %s", err, again.Encode(), ring.Encode())
	}
}

// A keyring means the same thing however people or tools have saved it.
func TestKeyringAsSaved(t *testing.T) {
	t.Parallel()
	ring := FirstKeys(nil)
	text := string(ring.Encode())
	utf16 := []byte("\xff\xfe") // as > writes it in Windows PowerShell
	for _, b := range []byte(text) {
		utf16 = append(utf16, b, 0)
	}
	for name, saved := range map[string]string{
		"a mark and Windows line ends": "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"),
		"old Mac line ends":            strings.ReplaceAll(text, "\n", "\r"),
		"UTF-16":                       string(utf16),
		"spaces and comments":          "# of jo\n\n" + strings.ReplaceAll(strings.ReplaceAll(text, "\t", "        "), "\n", "  \n"),
		"no spaces":                    strings.NewReplacer("\t", "", " = ", "=").Replace(text),
		"the end missing":              strings.TrimSpace(text),
		"underscores":                  strings.ReplaceAll(text, "caps mon", "caps_mon"),
	} {
		if again, err := ParseKeyring([]byte(saved)); err != nil || !reflect.DeepEqual(ring, again) {
			t.Errorf("%s: %v, %+v", name, err, again)
		}
	}
}

func TestKeyringErrors(t *testing.T) {
	t.Parallel()
	key := NewKey().Text()
	mixed := key[:44] + NewKey().Text()[44:] // the public half belongs to another key
	for text, why := range map[string]string{
		"key = " + key:                 "expected a section",
		"[client.a]\n" + key:           "unknown line",
		"[client.a]\nkey = " + key[1:]: "characters of base64",
		"[client.a]\nkey = " + mixed:   "halves do not match",
		"[client.a]\n[client.a]":       "second section",
		"[client.a]\nkey = " + NewKey().Text() + "\nkey = " + key: "key is given twice",
		"[app]":                                     "such as [client.app]",
		"[client.a]\ncaps osd = allow q":            "letters of rwx",
		"[client.a]\ncolour = red":                  "unknown line",
		"[client.a]\nauth_service_required = cephx": "only the section [mon.]",
		"[mon.]\nauth_service_required = yes":       "none or cephx",
		"[client.a]\x00":                            "text in UTF-8",
	} {
		_, err := ParseKeyring([]byte(text))
		if err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("%q: %v; want an error with %q", text, err, why)
		} else if strings.Contains(err.Error(), key[8:40]) {
			t.Errorf("the error shows the key: %v", err)
		}
	}
}

func FuzzParseKeyring(f *testing.F) {
	f.Add(FirstKeys(map[string]string{"auth_cluster_required": "cephx"}).Encode())
	f.Add([]byte("\ufeff# Ceph\r\n[client.a]\r\n\tauid = 0\r\n\tcaps_mds = \"allow\"\r\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		ring, err := ParseKeyring(text)
		if err != nil {
			return
		}
		again, err := ParseKeyring(ring.Encode())
		if err != nil || !bytes.Equal(again.Encode(), ring.Encode()) {
			t.Fatalf("%v\n%q\n%q", err, ring.Encode(), again.Encode())
		}
	})
}
