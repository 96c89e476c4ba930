package wire

import (
	"bytes"
	"errors"
	"testing"
)

// FuzzHeader checks that every input yields either a header that encodes to the same bytes, or an error with a code.
func FuzzHeader(f *testing.F) {
	h := exampleHeader()
	f.Add(h.Append(nil), 5128)
	f.Add(make([]byte, HeaderSize), HeaderSize)
	f.Fuzz(func(t *testing.T, b []byte, frame int) {
		b = bytes.Clone(b)
		h, err := ParseHeader(b, frame)
		if err != nil {
			if named := (*Error)(nil); !errors.As(err, &named) || !named.Code.Known() {
				t.Fatalf("an error without a code: %v", err)
			}
			// Receivers tolerate UnknownFlag, so it must not mask a fatal error in the same header.
			if errors.Is(err, UnknownFlag) {
				b[offFlags], b[offFlags+1], b[offNeed] = 0, 0, 0
				if _, err := ParseHeader(b, frame); err != nil {
					t.Fatalf("after the unknown flags were removed: %v", err)
				}
			}
			return
		}
		if got := h.Append(nil); !bytes.Equal(got, b[:HeaderSize]) {
			t.Fatalf("%+v encodes to\n%x, but was decoded from\n%x", h, got, b[:HeaderSize])
		}
	})
}

// FuzzBody checks for every type that every input yields either a body or an error with a code. Encoding and decoding
// such a body does not change it.
func FuzzBody(f *testing.F) {
	for t := range Type(len(types)) {
		for _, flags := range []Flags{0, Reply, Reply | Failed, MustUnderstand} {
			if body := t.NewBody(flags); body != nil {
				f.Add(uint16(t), uint16(flags), AppendBody(nil, body))
			}
		}
	}
	for _, body := range exampleHot() {
		f.Add(uint16(TypeWrite), uint16(0), AppendBody(nil, body))
	}
	f.Fuzz(func(t *testing.T, typ, flags uint16, b []byte) {
		body := Type(typ).NewBody(Flags(flags))
		if body == nil {
			return
		}
		err := ParseBody(b, body, Flags(flags)&MustUnderstand != 0)
		if err != nil {
			if named := (*Error)(nil); !errors.As(err, &named) || named.Code != Malformed && named.Code != UnknownField {
				t.Fatalf("an error without a code: %v", err)
			}
			return
		}
		enc, again := AppendBody(nil, body), fresh(body)
		if err := ParseBody(enc, again, true); err != nil {
			t.Fatalf("%+v encodes to %x, which cannot be decoded: %v", body, enc, err)
		}
		if got := AppendBody(nil, again); !bytes.Equal(got, enc) {
			t.Fatalf("%+v encodes to\n%x, and after decoding that, to\n%x", body, enc, got)
		}
	})
}

func FuzzHotWrite(f *testing.F)         { fuzzHot(f, new(Write)) }
func FuzzHotWriteReply(f *testing.F)    { fuzzHot(f, new(WriteReply)) }
func FuzzHotRead(f *testing.F)          { fuzzHot(f, new(Read)) }
func FuzzHotReadReply(f *testing.F)     { fuzzHot(f, new(ReadReply)) }
func FuzzHotSubWrite(f *testing.F)      { fuzzHot(f, new(SubWrite)) }
func FuzzHotSubWriteReply(f *testing.F) { fuzzHot(f, new(SubWriteReply)) }
func FuzzHotEntry(f *testing.F)         { fuzzHot(f, new(PGEntry)) }
func FuzzHotDup(f *testing.F)           { fuzzHot(f, new(PGDup)) }
func FuzzHotPairs(f *testing.F)         { fuzzHot(f, new(Pairs)) }

// fuzzHot compares the hand-written codec for a body with the CBOR library. ParseCBOR must accept the same input as the
// library and decode it to the same body, even into a reused struct. The fast path (scan) must accept nothing that the
// library rejects. AppendCBOR must write the same bytes as the library, and scan must accept those bytes.
func fuzzHot(f *testing.F, kind hot) {
	f.Add(kind.AppendCBOR(nil))
	for _, body := range exampleHot() {
		f.Add(body.AppendCBOR(nil))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		body, library := fresh(kind).(hot), fresh(kind).(hot)
		use(body)
		if body.scan(b) {
			mustEqual(t, body, library, parseByLibrary(b, library, true))
		}
		use(body)
		err := ParseBody(b, body, false)
		want := parseByLibrary(b, library, false)
		if (err == nil) != (want == nil) {
			t.Fatalf("ParseBody: %v; the library: %v", err, want)
		}
		if err != nil {
			return
		}
		mustEqual(t, body, library, nil)
		if !fresh(kind).(hot).scan(body.AppendCBOR(nil)) {
			t.Fatalf("scan declines the encoding of %+v", body)
		}
	})
}

// use fills body with example values, to simulate a struct that is being reused.
func use(body hot) {
	for _, full := range exampleHot() {
		if nameOf(full) == nameOf(body) && !body.scan(full.AppendCBOR(nil)) {
			panic("scan declines " + nameOf(full))
		}
	}
}

func mustEqual(t *testing.T, body, library hot, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("scan accepts what the library refuses: %v", err)
	}
	hand := body.AppendCBOR(nil)
	if want := appendByLibrary(nil, library); !bytes.Equal(hand, want) {
		t.Fatalf("AppendCBOR\n%x\nthe library, for the body that it decoded\n%x", hand, want)
	}
	if want := appendByLibrary(nil, body); !bytes.Equal(hand, want) {
		t.Fatalf("AppendCBOR\n%x\nthe library\n%x", hand, want)
	}
}
