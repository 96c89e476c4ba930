package main

import (
	"encoding/binary"
	"slices"
)

// kindFunction marks an import or export as a function.
const kindFunction = 0

// copier decodes a part of a module, and copies it with new indexes for the functions.
type copier struct {
	in, out  []byte
	newIndex []uint64
	failed   bool
}

func (c *copier) isDone() bool { return !c.failed && len(c.in) == 0 }

// require stops the copier unless ok is true, which it returns.
func (c *copier) require(ok bool) bool {
	if !ok {
		c.in, c.failed = nil, true
	}
	return ok
}

func (c *copier) bytes(n uint64) []byte {
	if !c.require(n <= uint64(len(c.in))) {
		return nil
	}
	b := c.in[:n]
	c.in, c.out = c.in[n:], append(c.out, b...)
	return b
}

// number copies an integer in LEB128, and returns its value. That is meaningless if the integer is signed.
func (c *copier) number() uint64 {
	last := slices.IndexFunc(c.in, func(b byte) bool { return b < 0x80 })
	c.require(last >= 0)
	value, _ := binary.Uvarint(c.bytes(uint64(last + 1)))
	return value
}

func (c *copier) sized() []byte { return c.bytes(c.number()) }

// each copies a vector.
func (c *copier) each(item func()) {
	for n := c.number(); n > 0 && !c.failed; n-- {
		item()
	}
}

func (c *copier) functionIndex() {
	index, n := binary.Uvarint(c.in)
	if c.require(n > 0 && index < uint64(len(c.newIndex))) {
		c.in, c.out = c.in[n:], binary.AppendUvarint(c.out, c.newIndex[index])
	}
}

func (c *copier) export() {
	c.sized() // the name
	if c.number() == kindFunction {
		c.functionIndex()
	} else {
		c.number()
	}
}

// element copies a segment of the table, whose position is written like a data segment's address.
func (c *copier) element() {
	c.require(string(c.bytes(uint64(len(addressStart)))) == addressStart)
	c.number()
	c.require(string(c.bytes(uint64(len(addressEnd)))) == addressEnd)
	c.each(c.functionIndex)
}

// code copies the code of a function.
func (c *copier) code() {
	c.each(func() {
		c.number() // how many local variables
		c.bytes(1) // their type
	})
	for len(c.in) > 0 {
		c.instruction()
	}
}

// instruction copies one of the instructions that Go's assembler can write.
func (c *copier) instruction() {
	switch op := c.bytes(1)[0]; {
	case op <= 0x01, op == 0x05, op == 0x0b, op == 0x0f, op == 0x1a, op == 0x1b, 0x45 <= op && op <= 0xc4:
		// These have no operands.
	case op <= 0x04, op == 0x0c, op == 0x0d, 0x20 <= op && op <= 0x24, 0x3f <= op && op <= 0x42:
		c.number() // a block's type, a label, a variable, a memory or an integer
	case op == 0x0e: // br_table
		c.each(func() { c.number() })
		c.number()
	case op == 0x10: // call
		c.functionIndex()
	case op == 0x11, 0x28 <= op && op <= 0x3e: // call_indirect, loads and stores
		c.number()
		c.number()
	case op == 0x43: // f32.const
		c.bytes(4)
	case op == 0x44: // f64.const
		c.bytes(8)
	case op == 0xfc:
		switch op := c.number(); op {
		case 10: // memory.copy
			c.bytes(2)
		case 11: // memory.fill
			c.bytes(1)
		default: // saturating conversions
			c.require(op <= 7)
		}
	default:
		c.require(false)
	}
}
