package auth

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"zeph/internal/core/caps"
	"zeph/internal/test/testenv"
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

// A keyring parses to the same keys regardless of the file's text encoding and line endings.
func TestKeyringAsSaved(t *testing.T) {
	t.Parallel()
	ring := FirstKeys(nil)
	text := string(ring.Encode())
	utf16 := []byte("\xff\xfe") // UTF-16 with a BOM, as ">" redirection writes in Windows PowerShell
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
		"key = " + key:                              "expected a section",
		"[client.a]\n" + key:                        "unknown line",
		"[client.a]\nkey = " + key[1:]:              "characters of base64",
		"[client.a]\nkey = " + mixed:                "halves do not match",
		"[app]":                                     "such as [client.app]",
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

func TestKeyringCorpus(t *testing.T) {
	t.Parallel()
	testenv.Corpus(t, "testdata/keyrings.txt", func(text []byte) (string, error) {
		ring, err := ParseKeyring(text)
		if err != nil {
			return "", err
		}
		var all []string
		for _, e := range ring.Entries {
			all = append(all, fmt.Sprintf("%s=%.4s/%d", e.Name, e.Key.Text()+e.Signer.Text(), len(e.Cluster)))
		}
		return strings.Join(all, " "), nil
	})
}

const cephKey = "AQAAAAAAAAAAABAAAAAAAAAAAAAAAAAAAAAAAA=="

func TestCheckSaysWhatIsMissing(t *testing.T) {
	t.Parallel()
	ring, err := ParseKeyring([]byte("[client.ceph]\nkey = " + cephKey + "\n[client.bare]\nkey = " + NewKey().Text() + "\n[client.login]"))
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"client.ceph": "key of a Ceph cluster", "client.bare": `no line "cluster = …"`, "client.login": "<nil>", "client.absent": "<nil>",
	} {
		if err := ring.Check(name); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v; want %s", name, err, want)
		}
	}
	if !strings.Contains(string(ring.Encode()), cephKey) {
		t.Errorf("Encode lost Ceph's section:\n%s", ring.Encode())
	}
}

func TestUpdateKeyring(t *testing.T) {
	t.Parallel()
	e := &Entry{Name: "client.a", Key: NewKey(), Caps: map[caps.Service]string{caps.Mon: "allow r"}}
	const ours = "\tkey = NEW\n\tcaps mon = \"allow r\"\n"
	for old, want := range map[string]string{
		"":                 "",
		"not a keyring\n":  "",
		"# keys":           "# keys\n\n[client.a]\n" + ours,
		"[mgr.x]\nkey = ?": "[mgr.x]\nkey = ?\n\n[client.a]\n" + ours,
		"[client.a] # web\r\n  key = \\\r\nx ; May\r\ncaps mgr = y\r\n\r\n# next\r\n[mgr.x]\r\n": "[client.a] # web\r\n" +
			"  key = NEW ; May\r\ncaps mgr = y\r\n\tcaps mon = \"allow r\"\r\n\r\n# next\r\n[mgr.x]\r\n",
		"[client.a]\n\tkey = x\nwrapped\n[client.a]\nkey = y # again\ncaps osd = z\n": "[client.a]\n" +
			"\tkey = NEW\n# wrapped\n[client.a]\n# again\n\tcaps mon = \"allow r\"\n",
	} {
		text, ok := UpdateKeyring([]byte(old), e)
		if got := strings.ReplaceAll(string(text), e.Key.Text(), "NEW"); got != want || ok != (want != "") {
			t.Errorf("%q:\n got %q, %v\nwant %q", old, got, ok, want)
		}
	}
}

func FuzzParseKeyring(f *testing.F) {
	f.Add(FirstKeys(map[string]string{"auth_cluster_required": "cephx"}).Encode())
	f.Add([]byte("\ufeff# Ceph\r\n[client.a]\r\n\tauid = 0\r\n\tcaps_mds = \"allow\"\r\n"))
	f.Add([]byte("[global]\na = 'b' ; c\n[client.a] # d\nkey = \\\n" + cephKey + "\n[client.b]\ncaps osd = e\\#\n"))
	added := Entry{Name: "client.a", Key: NewKey(), Caps: map[caps.Service]string{caps.Mon: "allow r"}}
	f.Fuzz(func(t *testing.T, text []byte) {
		ring, err := ParseKeyring(text)
		if err != nil {
			return
		}
		again, err := ParseKeyring(ring.Encode())
		if err != nil || !bytes.Equal(again.Encode(), ring.Encode()) {
			t.Fatalf("%v\n%q\n%q", err, ring.Encode(), again.Encode())
		}
		if updated, ok := UpdateKeyring(text, &added); ok {
			after, err := ParseKeyring(updated)
			if err != nil {
				t.Fatalf("%q: %v", updated, err)
			}
			for _, want := range append(slices.DeleteFunc(ring.Entries, func(e Entry) bool { return e.Name == added.Name }), added) {
				if got, _ := after.Entry(want.Name); !reflect.DeepEqual(got, &want) {
					t.Fatalf("%q: %+v; want %+v", updated, got, want)
				}
			}
		}
	})
}
