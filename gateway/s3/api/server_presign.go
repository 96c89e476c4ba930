package api

import (
	"crypto/hmac"
	"crypto/sha1"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"hash"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/s3api/controllers"
	"github.com/versity/versitygw/s3err"
)

// oldPresigned adds support for Signature Version 2 presigned URLs, which boto3 generates by default. versitygw
// supports only version 4, so a valid version 2 URL is re-signed as a version 4 URL with the same expiry time.
type oldPresigned struct {
	iam    auth.IAMService
	region string
}

// maxPresigned is how long a version 4 presigned URL can be valid.
const maxPresigned = 7 * 24 * time.Hour

// oldParameters are the parameters of a version 2 presigned URL.
var oldParameters = []string{"AWSAccessKeyId", "Signature", "Expires"}

// signedParameters are the query parameters, apart from oldParameters, that a version 2 signature covers.
var signedParameters = []string{
	"acl", "cors", "delete", "lifecycle", "location", "logging", "notification", "object-lock", "partNumber", "policy", "replication",
	"requestPayment", "response-cache-control", "response-content-disposition", "response-content-encoding", "response-content-language",
	"response-content-type", "response-expires", "restore", "tagging", "torrent", "uploadId", "uploads", "versionId", "versioning",
	"versions", "website",
}

// listParameters are query parameters that only select what a listing returns. They are allowed even though a version 2
// signature does not cover them.
var listParameters = []string{
	"continuation-token", "delimiter", "encoding-type", "fetch-owner", "key-marker", "list-type", "marker", "max-keys", "max-uploads",
	"prefix", "start-after", "upload-id-marker", "version-id-marker",
}

// handle is a middleware that re-signs a request whose URL has a valid version 2 signature.
func (o *oldPresigned) handle(ctx fiber.Ctx) error {
	args := ctx.Request().URI().QueryArgs()
	if !slices.ContainsFunc(oldParameters, args.Has) {
		return ctx.Next()
	}
	if err := o.sign(ctx); err != nil {
		refuse := controllers.ProcessHandlers(func(fiber.Ctx) (*controllers.Response, error) {
			return &controllers.Response{MetaOpts: &controllers.MetaOptions{}}, err
		}, "", &controllers.Services{})
		return refuse(ctx)
	}
	return ctx.Next()
}

func (o *oldPresigned) sign(ctx fiber.Ctx) error {
	u, err := url.ParseRequestURI(string(ctx.Request().Header.RequestURI()))
	if err != nil {
		return s3err.GetAPIError(s3err.ErrInvalidRequest)
	}
	query := u.Query()
	accessKey, signature := query.Get("AWSAccessKeyId"), query.Get("Signature")
	expires, err := strconv.ParseInt(query.Get("Expires"), 10, 64)
	if err != nil || accessKey == "" || signature == "" {
		return s3err.GetAPIError(s3err.ErrAccessDenied)
	}
	account, err := o.iam.GetUserAccount(accessKey)
	if err == auth.ErrNoSuchUser {
		return s3err.GetInvalidAccessKeyIdErr(accessKey)
	}
	if err != nil {
		return err
	}
	// Reject parameters that the signature does not cover, because anyone holding the URL could add them to change the
	// operation.
	for name := range query {
		if !slices.Contains(slices.Concat(oldParameters, signedParameters, listParameters), name) {
			return s3err.APIError{
				Code: "AccessDenied", HTTPStatusCode: http.StatusForbidden,
				Description: "Signatures of version 2 do not include the parameter " + name + ": sign with version 4.",
			}
		}
	}
	text := oldStringToSign(ctx, u.EscapedPath(), query)
	if want := sign(sha1.New, []byte(account.Secret), text); !hmac.Equal([]byte(base64.StdEncoding.EncodeToString(want)), []byte(signature)) {
		return s3err.GetSignatureDoesNotMatchErr(accessKey, text, signature, "", "", "")
	}
	now := time.Now()
	left := time.Unix(expires, 0).Sub(now)
	if left <= 0 {
		return s3err.APIError{Code: "AccessDenied", Description: "Request has expired.", HTTPStatusCode: http.StatusForbidden}
	}
	for _, name := range oldParameters {
		query.Del(name)
	}
	ctx.Request().SetRequestURI(o.newURI(ctx, u.Path, query, accessKey, account.Secret, now, min(left, maxPresigned)))
	return nil
}

// newURI returns the path and the parameters of a request, with a version 4 signature.
func (o *oldPresigned) newURI(ctx fiber.Ctx, path string, query url.Values, accessKey, secret string, now time.Time, valid time.Duration) string {
	headers := append(amazonHeaders(ctx), "host:"+string(ctx.Request().Host())+"\n")
	slices.Sort(headers)
	var names []string
	for _, h := range headers {
		name, _, _ := strings.Cut(h, ":")
		names = append(names, name)
	}
	date := now.UTC().Format("20060102T150405Z")
	scope := []string{date[:8], o.region, "s3", "aws4_request"}
	query.Set("X-Amz-Algorithm", "AWS4-HMAC-SHA256")
	query.Set("X-Amz-Credential", accessKey+"/"+strings.Join(scope, "/"))
	query.Set("X-Amz-Date", date)
	query.Set("X-Amz-Expires", strconv.Itoa(int(valid/time.Second)+1))
	query.Set("X-Amz-SignedHeaders", strings.Join(names, ";"))
	path = strings.ReplaceAll(escape(url.QueryEscape(path)), "%2F", "/")
	parameters := escape(query.Encode())
	request := strings.Join([]string{ctx.Method(), path, parameters, strings.Join(headers, ""), strings.Join(names, ";"), "UNSIGNED-PAYLOAD"}, "\n")
	sum := sha256.Sum256([]byte(request))
	key := []byte("AWS4" + secret)
	for _, part := range append(scope, strings.Join([]string{"AWS4-HMAC-SHA256", date, strings.Join(scope, "/"), hex.EncodeToString(sum[:])}, "\n")) {
		key = sign(sha256.New, key, part)
	}
	return path + "?" + parameters + "&X-Amz-Signature=" + hex.EncodeToString(key)
}

// escape replaces "+", which Go uses to encode spaces, with "%20".
func escape(encoded string) string { return strings.ReplaceAll(encoded, "+", "%20") }

func sign(h func() hash.Hash, key []byte, text string) []byte {
	mac := hmac.New(h, key)
	mac.Write([]byte(text))
	return mac.Sum(nil)
}

// amazonHeaders returns the request's x-amz-* headers, which every signature covers, as sorted lines.
func amazonHeaders(ctx fiber.Ctx) []string {
	var all []string
	for name, value := range ctx.Request().Header.All() {
		if lower := strings.ToLower(string(name)); strings.HasPrefix(lower, "x-amz-") {
			all = append(all, lower+":"+strings.TrimSpace(string(value))+"\n")
		}
	}
	slices.Sort(all)
	return all
}

// oldStringToSign returns the string to sign for a version 2 presigned URL.
func oldStringToSign(ctx fiber.Ctx, path string, query url.Values) string {
	var parameters []string
	for _, name := range signedParameters {
		if values, ok := query[name]; ok && values[0] != "" {
			parameters = append(parameters, name+"="+values[0])
		} else if ok {
			parameters = append(parameters, name)
		}
	}
	if len(parameters) > 0 {
		path += "?" + strings.Join(parameters, "&")
	}
	headers := strings.Join(amazonHeaders(ctx), "")
	return strings.Join([]string{ctx.Method(), ctx.Get("Content-MD5"), ctx.Get("Content-Type"), query.Get("Expires"), headers + path}, "\n")
}
