package api

import (
	"strings"

	"github.com/versity/versitygw/s3err"
)

const malformedSignature = "AuthorizationHeaderMalformed AuthorizationQueryParametersError"

// signatureReasons explains rejected signatures. The log gets these fixed texts, because an error's own description can
// quote the request. Even the access key stays out, since users sometimes swap it with the secret key.
var signatureReasons = []struct {
	codes    string // a list, as in operation.inputs
	mentions string // a part of the description, in lowercase
	reason   string
}{
	{"SignatureDoesNotMatch", "", "it was made with the wrong key, or the request was changed later, as by a proxy"},
	{"InvalidAccessKeyId", "", "the access key does not exist"},
	{"InvalidToken", "", "the request has a session token that this gateway did not issue"},
	{"RequestTimeTooSkewed", "", "the clocks of the client and the gateway are too far apart"},
	{"AccessDenied", "request has expired", "the presigned URL has expired"},
	{"AccessDenied", "policy expired", "the form's policy has expired"},
	{"AccessDenied", "not valid yet", "the presigned URL is dated in the future"},
	{"AccessDenied", "were not signed", "the request has headers that the signature does not cover"},
	{"AccessDenied", "requires a valid date", "the request has no valid Date or x-amz-date header"},
	{"InvalidRequest", "request: x-amz-content-sha256", "the header x-amz-content-sha256 is missing"},
	{malformedSignature + " InvalidArgument", "the region ", "it is for another region than the gateway's --region"},
	{malformedSignature, "incorrect service", "it is for another service than s3"},
	{malformedSignature, "x-amz-expires must", "X-Amz-Expires is negative, or more than a week"},
	{malformedSignature, "credential is mal-formed", "the credential is not KEY/DATE/REGION/s3/aws4_request"},
}

// signatureReason returns why an error rejects the request's signature, or "" if the error is about something else.
func (r *request) signatureReason(e s3err.APIError) string {
	for _, row := range signatureReasons {
		if lists(row.codes, e.Code) && strings.Contains(strings.ToLower(e.Description), row.mentions) {
			return row.reason
		}
	}
	if r.unverified && lists(malformedSignature+" AccessDenied InvalidArgument InvalidRequest", e.Code) {
		return "it is malformed or incomplete, or uses an unsupported algorithm"
	}
	return ""
}
