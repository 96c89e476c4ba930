package api

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"mime/multipart"
	"os"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/versity/versitygw/s3err"
)

const (
	// s3Fields are the form fields that have a meaning in S3.
	s3Fields = gatedFields + " " + fieldsV2 + " bucket key acl tagging content-* cache-control expires success_action_*"

	maxFields  = 1 << 20   // total bytes in the names and values of a form's fields
	fileMemory = 256 << 10 // a larger file is buffered on disk
	// maxFormDisk limits the total disk space used by form uploads, because a form is buffered before its signature is
	// verified. It leaves room for one upload of the maximum size.
	maxFormDisk = maxUpload + 1<<30
)

// readForm reads the body of a form upload. It returns the fields by lowercase name, with ${filename} expanded, and the
// file, which the caller must close. The used counter tracks the disk space taken by all buffered form uploads.
// reserve is called before more than freeMemory bytes of fields are kept.
//
// S3 ignores all fields that follow the file. Because some clients send the file first, readForm ignores only the
// trailing fields that have no meaning in S3, such as a submit button.
func readForm(body io.Reader, boundary string, used *atomic.Int64,
	reserve func() error) (_ map[string]string, _ *formFile, err error) {
	f := &form{fields: inputSet{}, budget: maxFields, used: used, reserve: sync.OnceValue(reserve)}
	parts := multipart.NewReader(body, boundary)
	for err == nil {
		var part *multipart.Part
		if part, err = parts.NextRawPart(); err == nil {
			err = f.add(part)
		}
	}
	if err == io.EOF && f.file != nil {
		if err = f.expand(); err == nil {
			return f.fields, f.file, nil
		}
	}
	if f.file != nil {
		f.file.Close()
	}
	var rejected s3err.S3Error
	var disk *fs.PathError
	switch {
	case err == io.EOF:
		err = s3err.GetInvalidArgumentErr(s3err.InvalidArgPOSTFileRequired, "0")
	case errors.As(err, &disk):
		err = fmt.Errorf("buffer the file of a form: %w", err)
	case !errors.As(err, &rejected):
		err = s3err.GetAPIError(s3err.ErrMalformedPOSTRequest)
	}
	return nil, nil, err
}

var errFieldsTooLarge = invalid("MaxPostPreDataLengthExceededError", "The form's fields exceed %d bytes.", maxFields)

// form is an upload form that is being read.
type form struct {
	fields inputSet
	file   *formFile     // nil until the file has been reached
	budget int           // bytes left for further fields
	used   *atomic.Int64 // bytes on disk across all buffered form uploads

	reserve func() error // see readForm; only its first call has an effect
}

// spend counts n bytes of fields.
func (f *form) spend(n int) error {
	f.budget -= n
	switch {
	case f.budget < 0:
		return errFieldsTooLarge
	case maxFields-f.budget > freeMemory:
		return f.reserve()
	}
	return nil
}

// readField reads a field's value in steps, so that it reserves memory before it holds much.
func (f *form) readField(part io.Reader) (string, error) {
	var value strings.Builder
	for {
		n, err := io.CopyN(&value, part, freeMemory/8)
		if err != nil && err != io.EOF {
			return "", err
		}
		if full := f.spend(int(n)); full != nil || err == io.EOF {
			return value.String(), full
		}
	}
}

// add reads one part of the form. The filename attribute is not enough to tell which part is the uploaded file: some
// scripts omit it from the file, and Python's requests library can set it on every field, using the field's name.
func (f *form) add(part *multipart.Part) error {
	name, filename := strings.ToLower(part.FormName()), part.FileName()
	switch {
	case name == "":
		return s3err.GetAPIError(s3err.ErrMalformedPOSTRequest)
	case name == "file" || (filename != "" && filename != part.FormName()):
		if f.file != nil {
			return s3err.GetInvalidArgumentErr(s3err.InvalidArgPOSTFileRequired, "2")
		}
		f.file = &formFile{name: filename[strings.LastIndexByte(filename, '\\')+1:], used: f.used}
		return f.file.fill(part)
	}
	if err := f.spend(len(name)); err != nil {
		return err
	}
	value, err := f.readField(part)
	if err != nil {
		return err
	}
	if earlier, ok := f.fields[name]; ok && strings.HasPrefix(name, "x-amz-meta-") {
		value = earlier + "," + value
	}
	if lists(s3Fields, name) {
		return f.fields.add(name, value)
	}
	if f.file == nil {
		f.fields[name] = value
	}
	return nil
}

// expand replaces ${filename} in the fields.
func (f *form) expand() error {
	const variable = "${filename}"
	for name, value := range f.fields {
		if err := f.spend(strings.Count(value, variable) * len(f.file.name)); err != nil {
			return err
		}
		f.fields[name] = strings.ReplaceAll(value, variable, f.file.name)
	}
	return nil
}

// formFile is the file of an upload form. It is buffered, because the form's policy needs its size in advance.
type formFile struct {
	io.Reader
	name string // base name of the file; empty if the client sent none
	size int64
	disk *os.File // holds the data beyond fileMemory; nil for a small file

	used    *atomic.Int64 // bytes on disk across all buffered form uploads
	written int64         // bytes that this file has added to f.used
}

// fill buffers the file's data.
func (f *formFile) fill(data io.Reader) error {
	head, err := io.ReadAll(io.LimitReader(data, fileMemory))
	if f.Reader, f.size = bytes.NewReader(head), int64(len(head)); err != nil || f.size < fileMemory {
		return err
	}
	if f.disk, err = os.CreateTemp("", "zeph-s3-form-"); err != nil {
		return err
	}
	if err := os.Remove(f.disk.Name()); err != nil { // the open file stays usable, and a crash leaves nothing behind
		return err
	}
	n, err := io.Copy(f, io.LimitReader(data, maxUpload-f.size+1))
	if f.size += n; f.size > maxUpload {
		return s3err.GetEntityTooLargeErr(f.size, maxUpload)
	}
	f.Reader = io.MultiReader(f.Reader, io.NewSectionReader(f.disk, 0, n))
	return err
}

// Write appends to the file on disk, unless all forms together would exceed maxFormDisk.
func (f *formFile) Write(p []byte) (int, error) {
	f.written += int64(len(p))
	if f.used.Add(int64(len(p))) > maxFormDisk {
		return 0, s3err.GetAPIError(s3err.ErrSlowDown)
	}
	return f.disk.Write(p)
}

// Length returns the file's size.
func (f *formFile) Length() int64 { return f.size }

// Close releases the file's disk space.
func (f *formFile) Close() error {
	if f.disk == nil {
		return nil
	}
	f.used.Add(-f.written)
	f.written = 0
	return f.disk.Close()
}
