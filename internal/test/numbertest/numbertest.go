// Package numbertest compares a parser of decimal numbers with the exact arithmetic of math/big.
//
// A parser may return the exact value, round it down if its documentation says so, or return an error. That error must
// name the parser's precision, unless the number is out of range.
package numbertest

import (
	"maps"
	"math/big"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// Parser describes a parser whose result is a whole number, such as bytes or millionths.
type Parser struct {
	Parse func(text string) (int64, error)
	// Units maps each text that may follow the number to what the number 1 then yields.
	Units    map[string]int64
	Min, Max int64 // the range of results

	// Numbers with at most this many decimal places, and at most 19 digits in all, must be accepted. Zeros at either
	// end do not count.
	Places    int
	Whole     int    // if it is not 0, they may also have only this many digits before the point
	Precision string // what the error for any other number must contain
	Rounds    bool   // the result may be rounded down
	Exponents bool   // it accepts numbers such as 2.5e3
}

// Check tries a parser with seeded random numbers.
func Check(t *testing.T, p Parser) {
	t.Helper()
	r, units := rand.New(rand.NewPCG(1, 2)), slices.Sorted(maps.Keys(p.Units))
	accepted := 0
	for range 20_000 {
		n, unit := generate(r, p.Exponents), units[r.IntN(len(units))]
		exact, ok := new(big.Rat).SetString(n.text)
		if !ok {
			t.Fatalf("math/big rejects %q", n.text)
		}
		exact.Mul(exact, big.NewRat(p.Units[unit], 1))
		floor := new(big.Int).Quo(exact.Num(), exact.Denom())
		inRange := floor.IsInt64() && floor.Int64() >= p.Min && floor.Int64() <= p.Max
		text := n.text + unit
		got, err := p.Parse(text)
		switch {
		case err == nil && (!inRange || got != floor.Int64()), err == nil && !exact.IsInt() && !p.Rounds:
			t.Fatalf("%q: got %d, but the exact value is %s", text, got, exact.FloatString(3))
		case err == nil:
			accepted++
		case !inRange:
		case n.places <= p.Places && n.digits <= 19 && (p.Whole == 0 || n.digits-n.places <= p.Whole):
			t.Fatalf("%q: %v, want %d", text, err, floor)
		case p.Precision == "" || !strings.Contains(err.Error(), p.Precision):
			t.Fatalf("%q: the error does not name the precision: %v", text, err)
		}
	}
	if accepted < 200 {
		t.Errorf("only %d numbers were accepted, which proves little", accepted)
	}
}

type number struct {
	text           string
	places, digits int // without the zeros at either end
}

// generate returns a decimal. Short ones and zeros are frequent, because parsers mostly go wrong in counting places.
func generate(r *rand.Rand, exponents bool) number {
	digits := func(least int) string {
		text := make([]byte, least+r.IntN([]int{2, 3, 4, 8, 24}[r.IntN(5)]))
		for i := range text {
			text[i] = "0000000123456789"[r.IntN(16)]
		}
		return string(text)
	}
	whole, part := digits(1), digits(0)
	n := number{text: whole}
	if part != "" {
		n.text += "." + part
	}
	if exponents && r.IntN(4) == 0 {
		n.text += "e" + strconv.Itoa(r.IntN(20))
	}
	part = strings.TrimRight(part, "0")
	n.places, n.digits = len(part), len(strings.TrimLeft(whole+part, "0"))
	return n
}
