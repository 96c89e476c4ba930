package clienttest

import (
	"context"
	_ "embed"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/versity/versitygw/tests/integration"
	"golang.org/x/sync/errgroup"

	"zeph/gateway/s3/s3test"
	"zeph/internal/test/testenv"
)

// flow is the environment variable that makes the test binary run versitygw's tests. Those tests need a separate
// process, because they print their results and may call os.Exit.
const flow = "CLIENTTEST_FLOW"

func TestMain(m *testing.M) {
	switch {
	case filepath.Base(os.Args[0]) == adminName:
		os.Exit(runAdmin(os.Args[1:]))
	case os.Getenv(flow) == "":
		os.Exit(m.Run())
	}
	runFlow()
}

// groups lists the tests that "versitygw test full-flow" runs on a server with versioning, except those that count
// buckets.
var groups = []func(*integration.TestState){
	integration.TestAuthentication, integration.TestPresignedAuthentication, integration.TestCreateBucket, integration.TestHeadBucket,
	integration.TestDeleteBucket, integration.TestPutBucketOwnershipControls, integration.TestGetBucketOwnershipControls,
	integration.TestDeleteBucketOwnershipControls,
	integration.TestDeleteBucketTagging, integration.TestGetBucketLocation, integration.TestPutObject, integration.TestHeadObject,
	integration.TestGetObjectAttributes, integration.TestGetObject, integration.TestListObjects, integration.TestListObjectsV2,
	integration.TestDeleteObject, integration.TestDeleteObjects, integration.TestCopyObject, integration.TestPutObjectTagging,
	integration.TestGetObjectTagging, integration.TestDeleteObjectTagging, integration.TestCreateMultipartUpload,
	integration.TestUploadPart, integration.TestUploadPartCopy, integration.TestListParts, integration.TestListMultipartUploads,
	integration.TestAbortMultipartUpload, integration.TestCompleteMultipartUpload, integration.TestPutBucketAcl,
	integration.TestGetBucketAcl, integration.TestPutBucketPolicy, integration.TestGetBucketPolicy,
	integration.TestDeleteBucketPolicy, integration.TestPutBucketCors, integration.TestGetBucketCors,
	integration.TestDeleteBucketCors, integration.TestPutBucketWebsite, integration.TestGetBucketWebsite,
	integration.TestDeleteBucketWebsite, integration.TestPreflightOPTIONSEndpoint, integration.TestPutObjectLockConfiguration,
	integration.TestGetObjectLockConfiguration, integration.TestPutObjectRetention, integration.TestGetObjectRetention,
	integration.TestPutObjectLegalHold, integration.TestGetObjectLegalHold, integration.TestAccessControl, integration.TestRouter,
	integration.TestPostObject, integration.TestUnsignedStreaminPayloadTrailer, integration.TestSignedStreaminPayload,
	integration.TestSignedStreaminPayloadTrailer, integration.TestPublicBuckets, integration.TestVersioning,
	integration.TestGatewayIAM, integration.TestServer, integration.TestCORSMiddleware,
	integration.TestGetBucketPolicyStatus, integration.TestListObjectVersions_VD,
}

// runFlow runs versitygw's tests with limited parallelism. The versitygw command offers only one test at a time, which
// is slow because some tests sleep for seconds, or a hundred at a time, which would overload a busy machine until
// requests hit their 10 s timeout.
func runFlow() {
	conf := integration.NewS3Conf(
		integration.WithEndpoint(os.Getenv("URL")), integration.WithRegion(os.Getenv("AWS_DEFAULT_REGION")),
		integration.WithAccess(os.Getenv("AWS_ACCESS_KEY_ID")), integration.WithSecret(os.Getenv("AWS_SECRET_ACCESS_KEY")),
		integration.WithVersioningEnabled(),
	)
	// The tests that count buckets run first, because a test that is expected to fail may leave its bucket behind.
	state := integration.NewTestState(context.Background(), conf, false)
	// The ListBuckets tests expect numbered bucket names to sort numerically, so run two other test groups first to use
	// up the single-digit numbers.
	integration.TestPutBucketTagging(state)
	integration.TestGetBucketTagging(state)
	integration.TestListBuckets(state)
	state.Wait()
	state = integration.NewTestState(context.Background(), conf, false)
	var flows errgroup.Group
	flows.SetLimit(6)
	for _, group := range groups {
		flows.Go(func() error {
			group(state)
			return nil
		})
	}
	_ = flows.Wait()
	state.Wait()
}

// different lists the versitygw tests whose expectations differ from the gateway's behavior, each with the reason.
//
//go:embed testdata/versitygw.txt
var different string

var verdict = regexp.MustCompile(`(PASS|FAIL) \x1b\[0m(\w+)(.*)`)

// TestVersitygw runs the tests of "versitygw test full-flow".
func TestVersitygw(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "runs versitygw's own suite")
	c := program(t, start(t, s3test.OSDs(1)), os.Args[0])
	if err := os.Symlink(os.Args[0], filepath.Join(c.Dir, adminName)); err != nil {
		t.Fatal(err)
	}
	c.Env = append(c.Env, flow+"=1", testenv.Isolated+"=yes")
	var stderr strings.Builder
	c.Stderr = &stderr
	output, err := c.Output()
	if err != nil {
		t.Fatalf("%v\n%s", err, stderr.String())
	}
	reasons := map[string]string{}
	for line := range strings.Lines(different) {
		name, reason, _ := strings.Cut(strings.TrimSpace(line), " ")
		reasons[name] = reason
	}
	passed, verdicts := 0, verdict.FindAllStringSubmatch(string(output), -1)
	for _, m := range verdicts {
		switch reason := reasons[m[2]]; {
		case m[1] == "FAIL" && reason == "":
			t.Errorf("%s%s", m[2], m[3])
		case m[1] == "PASS" && reason != "":
			t.Errorf("%s passes, but is expected to fail: %s", m[2], reason)
		case m[1] == "PASS":
			passed++
		}
	}
	t.Logf("%d tests passed, %d are expected to fail", passed, len(reasons))
	if ran := len(verdicts); ran < 765 {
		t.Errorf("only %d tests ran", ran)
	}
}
