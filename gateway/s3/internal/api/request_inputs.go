package api

import (
	"bytes"
	"cmp"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/s3err"
)

// Inputs that every operation accepts.
const (
	signatureParameters = "X-Amz-Algorithm X-Amz-Credential X-Amz-Date X-Amz-Expires X-Amz-SignedHeaders " +
		"X-Amz-Signature X-Amz-Security-Token X-Amz-Content-Sha256 " + v2Parameters

	// x-amz-user-agent, x-amz-api-version and x-amz-cf-id only describe the client or its CDN. x-amz-te offers a
	// transfer encoding, which a server is free to decline.
	commonHeaders = "x-amz-date x-amz-content-sha256 x-amz-security-token x-amz-expected-bucket-owner " +
		"x-amz-user-agent x-amz-api-version x-amz-cf-id x-amz-te"
)

// A header that matches these lists is "gated": a request that has it is rejected unless the operation supports it. The
// standard headers in gatedOnWrite are gated only for writes. HTTP lets a server ignore them on a read, but ignoring
// them on a write could overwrite data that the client wanted to protect.
const (
	gatedHeaders = "x-amz-* x-minio-*"
	gatedOnWrite = "if-match if-none-match if-modified-since if-unmodified-since if-range range content-range"
)

// queryHeaders are the headers that SDKs move into the query when they presign a URL.
const queryHeaders = "x-amz-* content-type content-encoding content-disposition content-language " +
	"cache-control content-md5"

// defaults lists header values that every operation accepts even though the corresponding feature is not implemented,
// because they ask for the gateway's normal behavior. Server-side encryption with AES256 is listed for another reason:
// some clients add it to every request, although it affects only requests that create an object.
var defaults = map[string][]string{
	"x-amz-acl":                    {"private", "bucket-owner-read", "bucket-owner-full-control"},
	"x-amz-storage-class":          {"STANDARD"},
	"x-amz-server-side-encryption": {"AES256"},
	"x-amz-server-side-encryption-bucket-key-enabled": {"false"},

	"x-amz-bucket-namespace":                  {"global"},
	"x-amz-confirm-remove-self-bucket-access": {"false"},           // a policy never locks out the root user
	"x-amz-object-annotation-directive":       {"COPY", "EXCLUDE"}, // no object has annotations
	"x-amz-optional-object-attributes":        {"RestoreStatus"},   // no object is archived
	"x-amz-request-payer":                     {"requester"},       // no bucket charges for requests
}

// syntax holds validators for inputs that versitygw silently ignores when it cannot parse them.
var syntax = map[string]func(string) bool{
	"if-match":                              isETag,
	"if-none-match":                         isETag,
	"x-amz-copy-source-if-match":            isETag,
	"x-amz-copy-source-if-none-match":       isETag,
	"x-amz-copy-source-if-modified-since":   isDate,
	"x-amz-copy-source-if-unmodified-since": isDate,
	"x-amz-if-match-last-modified-time":     isDate,
	"x-amz-if-match-initiated-time":         isDate,
	"x-amz-if-match-size":                   isCount,
	"x-amz-max-parts":                       isCount,
	"x-amz-part-number-marker":              isCount,
	"x-amz-bucket-object-lock-enabled":      isBool,
	bypassHeader:                            isBool,
	"fetch-owner":                           isBool,
	"encoding-type":                         func(s string) bool { return s == "url" || s == "" },
	minimumSizeHeader:                       func(s string) bool { return slices.Contains(minimumSizes, s) },
}

func isETag(s string) bool  { return strings.Trim(s, `"`) != "" }
func isDate(s string) bool  { return parseDate(s) != nil }
func isBool(s string) bool  { return strings.EqualFold(s, "true") || strings.EqualFold(s, "false") }
func isCount(s string) bool { return parseCount(s) != nil }

// parseCount parses a non-negative number. It returns nil for anything else.
func parseCount(s string) *int64 {
	if n, err := strconv.ParseInt(s, 10, 64); err == nil && n >= 0 {
		return &n
	}
	return nil
}

// parseDate parses an HTTP date or an RFC 3339 time. It returns nil for anything else.
func parseDate(s string) *time.Time {
	if t, err := http.ParseTime(s); err == nil {
		return &t
	}
	for _, layout := range []string{
		time.RFC3339, time.RFC1123Z, "Mon, _2 Jan 2006 15:04:05 GMT", "Mon, 02 Jan 2006 15:04:05 UTC",
	} {
		if t, err := time.Parse(layout, s); err == nil {
			return &t
		}
	}
	return nil
}

// has reports whether a request has a header, even an empty one, or a query parameter of the same name.
func (r *request) has(header string) bool {
	for name := range r.Request().URI().QueryArgs().All() {
		if strings.EqualFold(string(name), header) {
			return true
		}
	}
	return len(r.Request().Header.PeekAll(header)) > 0
}

// checkInputs rejects a request unless its operation understands all its query parameters and gated headers.
func (r *request) checkInputs() error {
	if err := r.checkQuery(); err != nil {
		return err
	}
	seen := inputSet{}
	var ignored []string
	for n, v := range r.Request().Header.All() {
		name, value := strings.ToLower(string(n)), string(v)
		gated := lists(gatedHeaders, name) || (!r.reads() && lists(gatedOnWrite, name))
		if !gated || lists(commonHeaders, name) {
			continue
		}
		if r.op.ignores(name, value) {
			ignored = append(ignored, string(n))
		} else if err := cmp.Or(r.checkInput("header", name, value, r.op.takes(name)), seen.add(name, value)); err != nil {
			return rejecting("header", name, err)
		}
	}
	for _, name := range ignored {
		r.Request().Header.Del(name)
	}
	// Some SDKs add aws-chunked in a header line of its own, and versitygw reads only the first line.
	if lines := r.Request().Header.PeekAll(fiber.HeaderContentEncoding); len(lines) > 1 {
		r.Request().Header.SetBytesV(fiber.HeaderContentEncoding, bytes.Join(lines, []byte(",")))
	}
	return rejecting("header", classHeader, r.checkClass())
}

// checkInput checks one header, query parameter or form field. taken says whether the operation understands it.
func (r *request) checkInput(kind, name, value string, taken bool) error {
	accepted, isDefault := defaults[name]
	switch valid := syntax[name]; {
	case taken && valid != nil && !valid(value):
		return invalid("InvalidArgument", "The %s %s has the invalid value %q.", kind, name, value)
	case taken, slices.Contains(accepted, value):
		return nil
	case value == "" && (isDefault || lists("x-amz-grant-* x-amz-server-side-encryption-*", name)):
		return nil // the application left this option empty
	case isDefault:
		return notImplemented("The %s %s is implemented only with the value %s.", kind, name, strings.Join(accepted, " or "))
	}
	return notImplemented("The %s %s is not implemented for %s %s. Nothing was changed.", kind, name, r.Method(), r.Path())
}

// inputSet detects inputs that are repeated with conflicting values, since only one value would be used.
type inputSet map[string]string

func (s inputSet) add(name, value string) error {
	if old, ok := s[name]; ok && old != value && !lists("x-amz-meta-* x-amz-object-attributes", name) {
		return invalid("InvalidArgument", "%s is given twice with different values.", name)
	}
	s[name] = value
	return nil
}

// placeholderChecksum is the CRC32 of an empty body. The JavaScript SDK puts it into each presigned upload URL, because
// it does not have the body when it signs.
const placeholderChecksum = "AAAAAA=="

// checkQuery checks the query parameters, and converts any that represent headers into real headers.
func (r *request) checkQuery() error {
	placeholder := r.op.body == streamBody && r.Query("x-amz-checksum-crc32") == placeholderChecksum
	seen := inputSet{}
	for n, v := range r.Request().URI().QueryArgs().All() {
		name, value, lower := string(n), string(v), strings.ToLower(string(n))
		if isLogParameter(lower) || r.op.ignores(lower, value) || r.isOwnParameter(name, value) {
			continue
		}
		err := seen.add(name, value)
		switch {
		case err != nil, lists(signatureParameters, name):
		case placeholder && lists("x-amz-checksum-crc32 x-amz-sdk-checksum-algorithm", lower):
		case lists(queryHeaders, lower):
			err = r.moveToHeader(lower, value)
		default:
			err = r.checkParameter(name, value)
		}
		if err != nil {
			return rejecting("query parameter", name, err)
		}
	}
	return nil
}

// checkParameter checks a query parameter that does not represent a header.
func (r *request) checkParameter(name, value string) error {
	taken := r.op.takes(name) && !lists(gatedOnWrite, name)
	switch {
	case name == "x-id":
		return r.checkID()
	case name == "versionId" && value == "" && r.op.action == auth.DeleteObjectAction: // would delete the object
		return invalid("InvalidArgument", "Version id cannot be the empty string")
	case taken && name == "partNumber":
		if _, err := strconv.ParseInt(value, 10, 32); err != nil { // versitygw would let it overflow
			return s3err.GetInvalidArgumentErr(s3err.InvalidArgPartNumber, value)
		}
	}
	return r.checkInput("query parameter", name, value, taken)
}

// moveToHeader turns a query parameter, given by its lowercase name, into a header.
func (r *request) moveToHeader(name, value string) error {
	// The body's framing is determined before the signature is verified, so framing headers cannot come from the query.
	taken := (r.op.takes(name) || lists(commonHeaders, name)) && !lists("x-amz-trailer x-amz-decoded-content-length", name)
	if err := r.checkInput("query parameter", name, value, taken); err != nil {
		return err
	}
	if strings.ContainsFunc(name+value, unicode.IsControl) || strings.ContainsAny(name, " :") {
		return invalid("InvalidArgument", "The query parameter %q is not a valid header.", name)
	}
	switch old := r.Get(name); {
	case old == value && r.Request().Header.Peek(name) != nil:
	case old != "" && name == "content-type": // a browser sets its own Content-Type
	case old != "":
		return invalid("InvalidArgument", "%s has different values in the query and in the headers.", name)
	case strings.HasPrefix(name, "x-amz-meta-"): // versitygw reads these from the raw bytes of the request
		if earlier, ok := r.meta[name]; ok {
			value = earlier + "," + value
		}
		r.meta = with(r.meta, name, value)
	default:
		r.Request().Header.Set(name, value)
	}
	return nil
}
