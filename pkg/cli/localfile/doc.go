// Package localfile writes the files that users name on the command line, and words errors about files.
//
// A file is replaced as a whole, so an interrupted command leaves the old one. It keeps its mode, its owner if possible, and
// the symbolic links to it. Pipes and devices are written directly.
package localfile
