// Package render writes command results as human-readable text, JSON or YAML.
//
// A command returns a Result, which is written in the Format selected with -o. Table and the functions in text.go give
// all text output a consistent look. Names are untrusted, so they must pass through Plain or OneLine before they reach
// a terminal.
package render
