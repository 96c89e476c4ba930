package main

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// function is a function that a module defines.
type function struct {
	index uint64 // before sorting; the imported functions come first
	typ   uint64
	code  []byte
}

// sortFunctions returns an equivalent module in which the functions are sorted by their code.
//
// The instances of a generic function are nearly identical, but the linker leaves them too far apart for gzip to
// notice. Go's program counters are positions in the table for indirect calls, where no function moves.
func sortFunctions(module []byte) ([]byte, error) {
	imports, functions, err := readFunctions(module)
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(functions, func(a, b function) int { return bytes.Compare(a.code, b.code) })
	newIndex := make([]uint64, imports+len(functions))
	for i := range imports {
		newIndex[i] = uint64(i)
	}
	for i, f := range functions {
		newIndex[f.index] = uint64(imports + i)
	}
	return mapSections(module, func(id byte, section []byte) ([]byte, bool) {
		c := copier{in: section, newIndex: newIndex}
		switch id {
		case functionSection:
			types := binary.AppendUvarint(nil, uint64(len(functions)))
			for _, f := range functions {
				types = binary.AppendUvarint(types, f.typ)
			}
			return types, true
		case codeSection:
			code := binary.AppendUvarint(nil, uint64(len(functions)))
			for _, f := range functions {
				c := copier{in: f.code, newIndex: newIndex}
				c.code()
				if !c.isDone() {
					return nil, false
				}
				code = appendSized(code, c.out)
			}
			return code, true
		case exportSection:
			c.each(c.export)
		case elementSection:
			c.each(c.element)
		case customSection: // the one that is called "name" refers to functions by index
			return section, !bytes.HasPrefix(section, []byte("\x04name"))
		default:
			return section, id != startSection
		}
		return c.out, c.isDone()
	})
}

// readFunctions returns how many functions a module imports, and the ones that it defines.
func readFunctions(module []byte) (imports int, functions []function, err error) {
	var types []uint64
	_, err = mapSections(module, func(id byte, section []byte) ([]byte, bool) {
		c := copier{in: section}
		switch id {
		case importSection:
			c.each(func() {
				c.sized() // the module
				c.sized() // the name
				c.require(c.number() == kindFunction)
				c.number() // the type
				imports++
			})
		case functionSection:
			c.each(func() { types = append(types, c.number()) })
		case codeSection:
			c.each(func() { functions = append(functions, function{code: c.sized()}) })
		default:
			return nil, true
		}
		return nil, c.isDone()
	})
	if err != nil {
		return 0, nil, err
	}
	if len(types) != len(functions) {
		return 0, nil, errFormat
	}
	for i, typ := range types {
		functions[i].index, functions[i].typ = uint64(imports+i), typ
	}
	return imports, functions, nil
}
