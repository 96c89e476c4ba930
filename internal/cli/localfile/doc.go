// Package localfile writes the files that users name on the command line, and formats file errors.
//
// Files are replaced atomically, so an interrupted command leaves the old one intact. A replaced file keeps its mode,
// unless the caller limits it, its owner if possible, and any symbolic links to it. Pipes and devices are written
// directly.
package localfile
