package crush

import (
	"bytes"
	"testing"
)

// seeds adds the maps in testdata that match the patterns to the fuzz corpus, after converting each with the function
// "form".
func seeds(f *testing.F, form func([]byte) ([]byte, error), patterns ...string) {
	for _, pattern := range patterns {
		for _, src := range vectorMaps(f, pattern) {
			if seed, err := form(src); err == nil {
				f.Add(seed)
			}
		}
	}
}

func unchanged(src []byte) ([]byte, error) { return src, nil }

// FuzzParseText checks that any text-format map that parses can be printed back as equivalent text.
func FuzzParseText(f *testing.F) {
	seeds(f, unchanged, "vectors/*.txt", "text/*.txt")
	f.Add([]byte("A title\n$ crushtool -d map\n" + plainText + "$ exit"))
	f.Fuzz(func(t *testing.T, src []byte) {
		m, _, err := ParseText(src)
		if err != nil {
			return
		}
		back, _, err := ParseText(m.Text())
		if err != nil {
			t.Fatalf("%v in\n%s", err, m.Text())
		}
		if diff := m.differences(back); diff != nil {
			t.Fatalf("%v in\n%s", diff, m.Text())
		}
	})
}

// FuzzParseDump checks that any JSON dump that parses can be printed back as an equivalent dump.
func FuzzParseDump(f *testing.F) {
	seeds(f, unchanged, "vectors/*.json", "text/*.json")
	f.Add([]byte("talk {" + smallDump + ", \"crushmap\": " + smallDump + "} talk"))
	f.Fuzz(func(t *testing.T, src []byte) {
		m, _, err := ParseDump(src)
		if err != nil || m.hugeDump() {
			return
		}
		m.TextLoss() // must not panic
		back, _, err := ParseDump(m.Dump())
		if err != nil {
			t.Fatalf("%v in\n%s", err, m.Dump())
		}
		if again := back.Dump(); !bytes.Equal(again, m.Dump()) {
			t.Fatalf("got\n%s\nwant\n%s", again, m.Dump())
		}
	})
}

// hugeDump reports whether the map's dump would be huge. A dump lists every device id up to the maximum, even unused
// ones.
func (m *Map) hugeDump() bool {
	return m.MaxDevices() > 1000 || len(m.Devices) > 0 && m.Devices[len(m.Devices)-1].ID > 1000
}

// FuzzUnmarshal checks that every map that decodes has exactly one encoding.
func FuzzUnmarshal(f *testing.F) {
	seeds(f, func(src []byte) ([]byte, error) {
		m, _, err := ParseText(src)
		if err != nil {
			return nil, err
		}
		return m.MarshalBinary()
	}, "vectors/*.txt", "text/*.txt")
	f.Fuzz(func(t *testing.T, src []byte) {
		var m Map
		if err := m.UnmarshalBinary(src); err != nil {
			return
		}
		again, err := m.MarshalBinary()
		if err != nil || !bytes.Equal(again, src) {
			t.Fatalf("%x becomes %x, %v", src, again, err)
		}
	})
}
