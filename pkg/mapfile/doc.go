// Package mapfile reads files that contain the output of Ceph's tools: osdmaps, CRUSH maps, reports. People save them
// with support tools, editors, terminals and mail programs, so a file often contains more than the map, and is not
// always in UTF-8.
//
//   - Text converts the contents of a file to UTF-8 lines. It recognizes Ceph's binary files, and returns an error that
//     says how to print them as text.
//   - Find returns the JSON object that has the wanted keys. The text may have other lines before and after the object,
//     and the object may be nested in another one.
//   - Value is a part of that JSON. It accepts some syntax that Ceph prints even though it is not valid JSON: bare
//     words such as inf and -nan, and numbers in quotes.
//
// Errors with a position in the file have the type *Error. Time and memory are proportional to the size of the file.
package mapfile
