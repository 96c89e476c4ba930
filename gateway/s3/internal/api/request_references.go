package api

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"
)

// A key may contain characters that XML 1.0 forbids, and AWS writes those as character references, such as &#x3;.
// encoding/xml cannot do that: it writes U+FFFD instead, which names another key, and it rejects them when it reads. So
// such a character passes through encoding/xml as a placeholder, which is its reference with U+FFFD in place of "&#".
// U+FFFD itself gets a placeholder too, so that no key can be mistaken for another.

const placeholderMark = "\uFFFD"

func isForbiddenInXML(r rune) bool {
	isControl := r < ' ' && r != '\t' && r != '\n' && r != '\r'
	return isControl || r == 0xfffe || r == 0xffff
}

func needsPlaceholder(r rune) bool { return isForbiddenInXML(r) || r == 0xfffd }

func placeholder(r rune) string { return fmt.Sprintf("%sx%x;", placeholderMark, r) }

// withPlaceholders replaces the characters that need a placeholder. A byte that is not UTF-8 counts as U+FFFD.
func withPlaceholders(text string) string {
	var b strings.Builder
	for _, r := range text {
		if needsPlaceholder(r) {
			b.WriteString(placeholder(r))
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

var placeholderPattern = regexp.MustCompile(placeholderMark + `x[0-9a-f]{1,4};`)

// withoutPlaceholders undoes withPlaceholders.
func withoutPlaceholders(text string) string {
	return placeholderPattern.ReplaceAllStringFunc(text, func(one string) string {
		code, _ := strconv.ParseUint(one[len(placeholderMark+"x"):len(one)-1], 16, 16) // the pattern has checked it
		return string(rune(code))
	})
}

// referencePattern matches a character reference, or a part of a document in which "&#" is plain text.
var referencePattern = regexp.MustCompile(
	`(?s)&#(?:x[0-9a-fA-F]+|[0-9]+);|<!\[CDATA\[.*?(?:\]\]>|\z)|<!--.*?(?:-->|\z)|<\?.*?(?:\?>|\z)`)

// documentWithPlaceholders makes a request's document readable for encoding/xml, whether the client has written
// forbidden characters as references or, like boto3 and s3cmd, as they are.
func documentWithPlaceholders(doc []byte) ([]byte, error) {
	if !utf8.Valid(doc) {
		return nil, s3err.GetAPIError(s3err.ErrMalformedXML)
	}
	return []byte(referencePattern.ReplaceAllStringFunc(withPlaceholders(string(doc)), func(match string) string {
		digits, base := strings.Trim(match, "&#;"), 10
		if hex, ok := strings.CutPrefix(digits, "x"); ok {
			digits, base = hex, 16
		}
		if code, err := strconv.ParseUint(digits, base, 16); err == nil && needsPlaceholder(rune(code)) {
			return placeholder(rune(code))
		}
		return match
	})), nil
}

// toReferences turns the placeholders in an encoded document into character references.
var toReferences = strings.NewReplacer(placeholder(0xfffd), "\uFFFD", placeholderMark, "&#")

// writeReferences encodes a reply again if encoding/xml may have replaced some of its characters. data and failure are
// what the reply was made from.
func (r *request) writeReferences(data any, failure error) error {
	_, isEncoded := data.([]byte)
	isXML := failure != nil || (data != nil && !isEncoded)
	if !isXML || !bytes.Contains(r.Response().Body(), []byte(placeholderMark)) {
		return nil
	}
	var doc []byte
	if s3Error, ok := failure.(s3err.S3Error); ok {
		addPlaceholders(reflect.ValueOf(&s3Error).Elem())
		doc = s3Error.XMLBody(utils.EnsureRequestIDs(r))
	} else {
		addPlaceholders(reflect.ValueOf(&data).Elem())
		element, err := xml.Marshal(data)
		if err != nil {
			return err
		}
		doc = append([]byte(xml.Header), element...)
	}
	r.Response().SetBodyString(toReferences.Replace(string(doc)))
	r.Response().Header.SetContentLength(len(r.Response().Body()))
	return nil
}

// addPlaceholders applies withPlaceholders to every exported string in v. It copies whatever v refers to, because that
// may be shared.
func addPlaceholders(v reflect.Value) {
	switch kind := v.Kind(); {
	case kind == reflect.Struct:
		for _, field := range v.Fields() {
			addPlaceholders(field)
		}
	case !v.CanSet() || v.IsZero():
	case kind == reflect.String:
		v.SetString(withPlaceholders(v.String()))
	case kind == reflect.Slice:
		v.Set(reflect.AppendSlice(reflect.Zero(v.Type()), v))
		for i := range v.Len() {
			addPlaceholders(v.Index(i))
		}
	case kind == reflect.Pointer || kind == reflect.Interface:
		copied := reflect.New(v.Elem().Type()).Elem()
		copied.Set(v.Elem())
		addPlaceholders(copied)
		if kind == reflect.Pointer {
			copied = copied.Addr()
		}
		v.Set(copied)
	}
}
