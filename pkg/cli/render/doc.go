// Package render writes the results of commands: as text for people, or as JSON or YAML for programs.
//
// A command returns a Result, and the Format of -o writes it. Table and the functions in text.go give all texts the same
// look. Names may come from other people, so they pass through Plain or OneLine before they reach a terminal.
package render
