package api_test

import (
	"bytes"
	"context"
	"encoding/xml"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/signer"
	"github.com/versity/versitygw/auth"

	"zeph/gateway/s3/internal/api"
	"zeph/gateway/s3/s3test"
	"zeph/internal/test/testenv"
	"zeph/pkg/client"
)

// user is an S3 client that authenticates with an access key.
type user struct {
	*minio.Client
	t *testing.T
}

func connect(t *testing.T, s *s3test.Server, key api.Credentials) user {
	t.Helper()
	c, err := minio.New(s.Addr, &minio.Options{Creds: credentials.NewStaticV4(key.AccessKey, key.SecretKey, ""), Region: s.Region, MaxRetries: 1})
	if err != nil {
		t.Fatal(err)
	}
	return user{c, t}
}

func (u user) put(bucket, key string) error {
	_, err := u.PutObject(u.t.Context(), bucket, key, strings.NewReader("x"), 1, minio.PutObjectOptions{})
	return err
}

func (u user) read(bucket, key string) error {
	_, err := u.StatObject(u.t.Context(), bucket, key, minio.StatObjectOptions{})
	return err
}

func (u user) remove(bucket, key string) error {
	return u.RemoveObject(u.t.Context(), bucket, key, minio.RemoveObjectOptions{})
}

func (u user) list(bucket string) error {
	for o := range u.ListObjects(u.t.Context(), bucket, minio.ListObjectsOptions{}) {
		if o.Err != nil {
			return o.Err
		}
	}
	return nil
}

func (u user) create(bucket string) error {
	return u.MakeBucket(u.t.Context(), bucket, minio.MakeBucketOptions{})
}

// buckets returns the names of the buckets that are visible to the user.
func (u user) buckets() string {
	all, err := u.ListBuckets(u.t.Context())
	if err != nil {
		u.t.Error(err)
	}
	var names []string
	for _, b := range all {
		names = append(names, b.Name)
	}
	return strings.Join(names, " ")
}

func permitted(t *testing.T, what string, err error) {
	t.Helper()
	if err != nil {
		t.Errorf("%s: %v", what, err)
	}
}

func refused(t *testing.T, what string, err error) {
	t.Helper()
	if code := minio.ToErrorResponse(err).Code; code != "AccessDenied" {
		t.Errorf("%s: %v (code %q), want AccessDenied", what, err, code)
	}
}

func TestAccess(t *testing.T) {
	s := s3test.Start(t, s3test.ACLs())
	root := connect(t, s, api.Credentials{AccessKey: s.AccessKey, SecretKey: s.SecretKey})
	for _, bucket := range []string{"photos", "private", "shared"} {
		permitted(t, "root creates a bucket", root.create(bucket))
		permitted(t, "root writes", root.put(bucket, "user/a"))
	}
	t.Run("Caps", func(t *testing.T) {
		writer := connect(t, s, s.User("client.writer", "allow rw pool=s3 namespace=photos*"))
		permitted(t, "write", writer.put("photos", "b"))
		permitted(t, "read", writer.read("photos", "b"))
		permitted(t, "list", writer.list("photos"))
		permitted(t, "remove", writer.remove("photos", "b"))
		permitted(t, "create a bucket of its own", writer.create("photos-2"))
		refused(t, "create another bucket", writer.create("music"))
		refused(t, "write elsewhere", writer.put("private", "b"))
		refused(t, "list another bucket", writer.list("private"))
		if got := writer.buckets(); got != "photos photos-2" {
			t.Errorf("the writer sees the buckets %s", got)
		}

		reader := connect(t, s, s.User("client.reader", "allow r pool=s3 namespace=photos"))
		permitted(t, "a reader reads", reader.read("photos", "user/a"))
		refused(t, "a reader writes", reader.put("photos", "user/a"))
		refused(t, "a reader removes", reader.remove("photos", "user/a"))

		part := connect(t, s, s.User("client.part", "allow rw pool=s3 namespace=photos object_prefix=user/"))
		permitted(t, "write with the prefix", part.put("photos", "user/b"))
		refused(t, "write without the prefix", part.put("photos", "b"))
		refused(t, "list with a prefix in the caps", part.list("photos"))

		blind := connect(t, s, s.User("client.blind", "allow w pool=s3 namespace=photos"))
		permitted(t, "a write-only client writes", blind.put("photos", "c"))
		refused(t, "a write-only client reads its own object", blind.read("photos", "c"))

		other := connect(t, s, s.User("client.other", "allow rw pool=other"))
		refused(t, "caps for another pool", other.read("photos", "user/a"))
		if got := other.buckets(); got != "" {
			t.Errorf("who may use no bucket sees %s", got)
		}
		admin := connect(t, s, s.User("client.all", "allow *"))
		if got := admin.buckets(); got != "photos photos-2 private shared" {
			t.Errorf("who may use all buckets sees %s", got)
		}
	})
	t.Run("Admin", func(t *testing.T) {
		pool, err := s.Cluster.Client().Pool(t.Context(), s3test.Pool)
		if err != nil {
			t.Fatal(err)
		}
		key := api.NewKey("client.admin") // its caps permit everything
		permitted(t, "add a key", api.NewKeys(pool).Add(t.Context(), key))
		admin := connect(t, s, api.Credentials{AccessKey: key.AccessKey, SecretKey: key.SecretKey})
		permitted(t, "write anywhere", admin.put("private", "b"))
		permitted(t, "create a bucket", admin.create("of-admin"))
		if got := admin.buckets(); got != "of-admin photos photos-2 private shared" {
			t.Errorf("the administrator sees the buckets %s", got)
		}
		permitted(t, "remove a bucket", admin.RemoveBucket(t.Context(), "of-admin"))
	})
	t.Run("Policy", func(t *testing.T) {
		guest := connect(t, s, s.User("client.guest", ""))
		refused(t, "without caps", guest.read("shared", "user/a"))
		permitted(t, "set a policy", root.SetBucketPolicy(t.Context(), "shared", `{"Version": "2012-10-17", "Statement": [
			{"Effect": "Allow", "Principal": {"AWS": ["client.guest"]}, "Action": "s3:GetObject", "Resource": "arn:aws:s3:::shared/*"}]}`))
		eventually(t, "the policy permits it", func() bool { return guest.read("shared", "user/a") == nil })
		refused(t, "what the policy does not permit", guest.put("shared", "user/a"))
		err := root.SetBucketPolicy(t.Context(), "shared", `{"Version": "2012-10-17", "Statement": [
			{"Effect": "Allow", "Principal": {"AWS": ["client.nobody"]}, "Action": "s3:GetObject", "Resource": "arn:aws:s3:::shared/*"}]}`)
		if minio.ToErrorResponse(err).Code != "MalformedPolicy" {
			t.Errorf("a policy for an unknown entity: %v", err)
		}
	})
	t.Run("Withdrawn", func(t *testing.T) {
		leaves := connect(t, s, s.User("client.leaves", "allow rw pool=s3 namespace=mine"))
		permitted(t, "create", leaves.create("mine"))
		permitted(t, "write", leaves.put("mine", "a"))
		lost := s.User("client.lost", "allow r pool=s3")
		finder := connect(t, s, lost)
		permitted(t, "use a key", finder.list("mine"))

		s.Cluster.Command(nil, "auth caps", client.Args{"name": "client.leaves", "mon": "allow r", "osd": "allow r pool=s3 namespace=mine"})
		pool, err := s.Cluster.Client().Pool(t.Context(), s3test.Pool)
		if err != nil {
			t.Fatal(err)
		}
		permitted(t, "remove the key", api.NewKeys(pool).Remove(t.Context(), lost.AccessKey))
		eventually(t, "the owner may not write with narrower caps", func() bool { return minio.ToErrorResponse(leaves.put("mine", "a")).Code == "AccessDenied" })
		permitted(t, "read", leaves.read("mine", "a"))
		eventually(t, "the key is refused", func() bool { return minio.ToErrorResponse(finder.list("mine")).Code == "InvalidAccessKeyId" })
	})
	t.Run("GatewayUsers", func(t *testing.T) {
		for name, role := range map[string]auth.Role{"plain-user": auth.RoleUser, "plus-user": auth.RoleUserPlus} {
			if code := createUser(t, s, auth.Account{Access: name, Secret: "secret-" + name, Role: role}); code != http.StatusCreated {
				t.Fatalf("create %s: status %d", name, code)
			}
		}
		if code := createUser(t, s, auth.Account{Access: "client.all", Secret: "12345678", Role: auth.RoleUser}); code == http.StatusCreated {
			t.Error("a user of the gateway got the name of an entity")
		}
		plain := connect(t, s, api.Credentials{AccessKey: "plain-user", SecretKey: "secret-plain-user"})
		plus := connect(t, s, api.Credentials{AccessKey: "plus-user", SecretKey: "secret-plus-user"})
		permitted(t, "a userplus creates a bucket", plus.create("of-plus"))
		permitted(t, "the owner writes", plus.put("of-plus", "a"))
		if got := plus.buckets(); got != "of-plus" {
			t.Errorf("the owner sees the buckets %s", got)
		}
		err := plain.create("of-plain")
		refused(t, "a user creates a bucket", err)
		if got := minio.ToErrorResponse(err).Message; got != "Access Denied." {
			t.Errorf("the message is %q", got)
		}
		refused(t, "a user reads the bucket of another", plain.read("of-plus", "a"))
	})
}

// eventually polls until f returns true. Polling is needed because servers reload caps, keys and policies only
// periodically.
func eventually(t *testing.T, what string, f func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	again := time.NewTicker(50 * time.Millisecond)
	defer again.Stop()
	for !f() {
		select {
		case <-again.C:
		case <-ctx.Done():
			t.Fatalf("never: %s", what)
		}
	}
}

// createUser sends versitygw's admin request to create a gateway user, and returns the response status.
func createUser(t *testing.T, s *s3test.Server, u auth.Account) int {
	t.Helper()
	body, err := xml.Marshal(u)
	if err != nil {
		t.Fatal(err)
	}
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPatch, s.URL+"/create-user", bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD")
	answer, err := http.DefaultClient.Do(signer.SignV4(*r, s.AccessKey, s.SecretKey, "", s.Region))
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	return answer.StatusCode
}
