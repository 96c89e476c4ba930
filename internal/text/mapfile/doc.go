// Package mapfile reads files that contain the output of Ceph's tools: osdmaps, CRUSH maps and reports. Such files have
// often passed through support tools, editors, terminals or mail clients, so they may contain other text besides the
// map and may not be in UTF-8.
//
//   - Text converts the contents of a file to UTF-8 lines. It recognizes Ceph's binary files, and returns an error that
//     says how to print them as text.
//   - Find returns the JSON object that has the wanted keys. The text may have other lines before and after the object,
//     and the object may be nested in another one.
//   - Value is a part of that JSON. It accepts some syntax that Ceph prints even though it is not valid JSON: bare
//     words such as inf and -nan, and numbers in quotes.
//
// Errors that refer to a position in the file have type *Error. Parsing takes time and memory proportional to the size
// of the file.
package mapfile
