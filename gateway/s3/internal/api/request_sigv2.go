package api

import (
	"bytes"
	"cmp"
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base64"
	"errors"
	"io"
	"iter"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"
)

// This file verifies Signature Version 2, which versitygw does not support. boto3 uses it by default for presigned URLs
// and forms.

const (
	v2Scheme     = "AWS " // prefix of the Authorization header
	v2Parameters = "AWSAccessKeyId Signature Expires"

	// v2Subresources are the query parameters that every client includes in a version 2 signature. Clients disagree
	// about the subresources that AWS added later, such as legal-hold.
	v2Subresources = "accelerate acl cors delete lifecycle location logging notification partNumber policy " +
		"replication requestPayment response-* restore select select-type tagging torrent uploadId uploads versionId " +
		"versioning versions website"

	maxUpload = 5 << 30 // bytes in the body of one upload request
)

// signedV2 reports whether the headers or the URL contain a version 2 signature, valid or not.
func (r *request) signedV2() bool {
	return strings.HasPrefix(r.Get(fiber.HeaderAuthorization), v2Scheme) || utils.IsPresignedURLAuthV2(r)
}

// authenticateV2 verifies a version 2 signature in the Authorization header or the URL.
func (r *request) authenticateV2() error {
	var accessKey, signature, date string
	var err error
	r.v2 = true
	presigned := utils.IsPresignedURLAuthV2(r)
	switch authorization := r.Get(fiber.HeaderAuthorization); {
	case presigned && authorization != "", r.Query("X-Amz-Algorithm") != "":
		return invalid("InvalidArgument", "Only one auth mechanism allowed; sign either the URL or the headers.")
	case presigned:
		// Base64 has no spaces, so a space is a plus sign that the client did not escape.
		accessKey, signature = r.Query("AWSAccessKeyId"), strings.ReplaceAll(r.Query("Signature"), " ", "+")
		if date = r.Query("Expires"); accessKey == "" || signature == "" || date == "" {
			return forbidden("Query-string authentication requires the Signature, Expires and AWSAccessKeyId parameters.")
		}
	default:
		if accessKey, signature, err = parseAuthorizationV2(authorization); err != nil {
			return err
		}
		if date, err = r.dateV2(); err != nil {
			return err
		}
	}
	account, _, err := r.signer(accessKey, r.input("x-amz-security-token"), "", r.region)
	if err != nil {
		return err
	}
	if err := r.checkSignatureV2(account, accessKey, signature, date, presigned); err != nil {
		return err
	}
	if expires, err := strconv.ParseInt(date, 10, 64); presigned && (err != nil || time.Now().Unix() > expires) {
		return forbidden("Request has expired.")
	}
	r.logIn(account)
	return r.openPayload()
}

// parseAuthorizationV2 parses the header "AWS ACCESSKEY:SIGNATURE".
func parseAuthorizationV2(header string) (accessKey, signature string, err error) {
	rest := strings.TrimSpace(strings.TrimPrefix(header, v2Scheme))
	if i := strings.LastIndexByte(rest, ':'); i > 0 && i < len(rest)-1 {
		return rest[:i], rest[i+1:], nil
	}
	return "", "", invalid("InvalidArgument", "AWS authorization header is invalid. Expected AwsAccessKeyId:signature")
}

// dateV2 checks that the request's date is close to the gateway's clock, and returns the date for the string to sign.
// That date is empty if the request has x-amz-date, which is signed with the other x-amz-* headers.
func (r *request) dateV2() (string, error) {
	signed := r.Get(fiber.HeaderDate)
	date := parseDate(signed)
	if r.has("x-amz-date") {
		signed, date = "", parseDate(r.input("x-amz-date"))
	}
	if date == nil || date.Unix() < 0 {
		return "", s3err.GetAPIError(s3err.ErrMissingDateHeader)
	}
	return signed, utils.ValidateDate(*date)
}

// input returns the value of a header, or of the query parameter with the same name.
func (r *request) input(header string) string {
	value := r.Get(header)
	for name, v := range r.Request().URI().QueryArgs().All() {
		if value == "" && strings.EqualFold(string(name), header) {
			value = string(v)
		}
	}
	return value
}

// checkSignatureV2 returns an error unless the signature matches one of the variants of the string to sign that clients
// use.
func (r *request) checkSignatureV2(account auth.Account, accessKey, signature, date string, presigned bool) error {
	head := strings.Join([]string{r.Method(), r.input("content-md5"), r.input("content-type"), date, r.headersV2()}, "\n")
	matches := func(query string) bool {
		return slices.ContainsFunc(r.pathsV2(), func(path string) bool {
			return validV2(account.Secret, head+path+query, signature)
		})
	}
	all, common := r.subresourcesV2()
	switch {
	case r.hidesSubresource():
		return forbidden("The signature is ambiguous, because a value contains a subresource. Use Signature Version 4.")
	case matches(all):
		return nil
	case !matches(common):
		text := head + r.pathsV2()[0] + all
		return s3err.GetSignatureDoesNotMatchErr(accessKey, text, signature, utils.HexBytes(text), "", "")
	case presigned: // anyone holding the URL could have added the subresource to change the operation
		return forbidden("The signature does not cover the parameters %s. Use Signature Version 4.", all)
	}
	return nil
}

// validV2 reports whether signature is the version 2 signature of text.
func validV2(secret, text, signature string) bool {
	mac := hmac.New(sha1.New, []byte(secret))
	mac.Write([]byte(text))
	return hmac.Equal(base64.StdEncoding.AppendEncode(nil, mac.Sum(nil)), []byte(signature))
}

// headersV2 returns the x-amz-* headers as sorted lines. It includes x-amz-* query parameters, because the gateway
// treats them as headers.
func (r *request) headersV2() string {
	collect := func(all iter.Seq2[[]byte, []byte]) map[string]string {
		found := map[string]string{}
		for n, v := range all {
			name, value := strings.ToLower(string(n)), strings.TrimSpace(string(v))
			if earlier, ok := found[name]; ok {
				found[name] = earlier + "," + value
			} else if strings.HasPrefix(name, "x-amz-") {
				found[name] = value
			}
		}
		return found
	}
	headers := collect(r.Request().Header.All())
	for name, value := range collect(r.Request().URI().QueryArgs().All()) {
		if inHeader, ok := headers[name]; ok && inHeader != value {
			value = inHeader + "," + value
		}
		headers[name] = value
	}
	var lines strings.Builder
	for _, name := range slices.Sorted(maps.Keys(headers)) {
		lines.WriteString(name + ":" + headers[name] + "\n")
	}
	return lines.String()
}

// pathsV2 returns the spellings of the request's path that a signature may cover. They start with the bucket even if
// the client named it in the host, and keep the client's escaping.
func (r *request) pathsV2() []string {
	if r.bucket == "" {
		return []string{"/"}
	}
	if r.key == "" {
		return []string{"/" + r.bucket + "/", "/" + r.bucket}
	}
	path, _, _ := strings.Cut(string(r.Request().Header.RequestURI()), "?")
	if !strings.HasPrefix(path, "/") { // a client that uses a proxy sends the whole URL
		_, path, _ = strings.Cut(strings.Replace(path, "//", "", 1), "/")
		path = "/" + path
	}
	if r.hostBucket() != "" {
		path = "/" + r.bucket + path
	}
	return []string{path}
}

// subresourcesV2 returns two variants of the query for the string to sign: one with all the parameters that select the
// operation, and one with only v2Subresources.
func (r *request) subresourcesV2() (all, common string) {
	params := map[string]string{}
	for name, value := range r.Request().URI().QueryArgs().All() {
		params[string(name)] = ""
		if len(value) > 0 {
			params[string(name)] = "=" + string(value)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(params)) {
		if lists(v2Subresources, name) {
			common += "&" + name + params[name]
		}
		if lists(v2Subresources, name) || (r.op.selectedBy(name) && name != "list-type") {
			all += "&" + name + params[name]
		}
	}
	return strings.Replace(all, "&", "?", 1), strings.Replace(common, "&", "?", 1)
}

// hidesSubresource reports whether another subresource is embedded in a subresource's value. Values are unescaped in
// the string to sign, so by escaping the & before versionId, an attacker could turn a URL signed for one version into a
// valid URL for the current version.
func (r *request) hidesSubresource() bool {
	for name, value := range r.Request().URI().QueryArgs().All() {
		for _, rest := range strings.Split(string(value), "&")[1:] {
			hidden, _, _ := strings.Cut(rest, "=")
			if lists(v2Subresources, string(name)) && lists(v2Subresources, hidden) {
				return true
			}
		}
	}
	return false
}

// signer returns the account that an access key belongs to, and its version 4 signing key for a date and region.
func (r *request) signer(accessKey, token, date, region string) (auth.Account, []byte, error) {
	root := auth.Account{Access: r.root.Access, Secret: r.root.Secret, Role: auth.RoleAdmin}
	key, account, err := auth.ResolveDerivedKey(r.accounts(), root, accessKey, token, date, region, "s3")
	switch {
	case errors.Is(err, auth.ErrNoSuchUser):
		err = s3err.GetInvalidAccessKeyIdErr(accessKey)
	case errors.Is(err, auth.ErrInvalidSessionToken):
		err = s3err.GetAPIError(s3err.ErrInvalidToken)
	}
	return account, key, err
}

// logIn marks the request as authenticated by the given account.
func (r *request) logIn(account auth.Account) {
	utils.ContextKeyAccount.Set(r, account)
	utils.ContextKeyIsRoot.Set(r, account.Access == r.root.Access)
	utils.ContextKeyAuthenticated.Set(r, true)
}

// payloadHash returns the request's x-amz-content-sha256, which a presigned URL may have in its query.
func (r *request) payloadHash() string {
	return cmp.Or(r.input("x-amz-content-sha256"), "UNSIGNED-PAYLOAD")
}

// openPayload prepares the body of a request with a presigned URL or a version 2 signature for reading. Such a request
// needs no x-amz-content-sha256, but the value is honored if it is present.
func (r *request) openPayload() error {
	hash := r.payloadHash()
	stream, chunked := r.op.body == streamBody, utils.IsUnsignedStreamingPayload(hash)
	unsupportedStream := utils.IsStreamingPayload(hash) && !(stream && chunked)
	if !utils.IsValidSha256PayloadHeader(hash) || unsupportedStream {
		return s3err.GetInvalidArgumentErr(s3err.InvalidArgSHA256Payload, hash)
	}
	body, length := r.bodyReader(), int64(r.Request().Header.ContentLength())
	if !stream {
		body = bytes.NewReader(r.BodyRaw())
	}
	var err error
	switch {
	case chunked:
		body, err = r.unsignedChunks(body)
	case stream && r.Get(fiber.HeaderContentLength) == "":
		err = s3err.GetAPIError(s3err.ErrMissingContentLength)
	case length > maxUpload:
		err = s3err.GetEntityTooLargeErr(length, maxUpload)
	case !utils.IsSpecialPayload(hash):
		body, err = utils.NewHashReader(body, hash, utils.HashTypeSha256Hex)
	}
	if err != nil {
		return err
	}
	if stream {
		utils.ContextKeyBodyReader.Set(r, body)
		return nil
	}
	_, err = io.Copy(io.Discard, body)
	return err
}

// unsignedChunks decodes an aws-chunked body whose chunks have no signatures.
func (r *request) unsignedChunks(body io.Reader) (io.Reader, error) {
	length, err := utils.ParseDecodedContentLength(r)
	if err != nil {
		return nil, err
	}
	trailer, err := utils.ExtractChecksumType(r)
	if err != nil {
		return nil, err
	}
	return utils.NewUnsignedChunkReader(body, trailer, length)
}

// bodyReader returns the request's body as it was sent.
func (r *request) bodyReader() io.Reader {
	if stream := r.Request().BodyStream(); stream != nil {
		return stream
	}
	return http.NoBody
}
