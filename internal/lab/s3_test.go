package lab

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// fakeS3 prints the environment that zeph-s3 would use, and waits for SIGTERM. Without a secret key it fails, as
// zeph-s3 does.
func fakeS3() int {
	if os.Getenv("ZEPH_S3_SECRET_KEY")+os.Getenv("MINIO_ROOT_PASSWORD") == "" {
		fmt.Fprintln(os.Stderr, "root user: a secret key has 8 to 128 characters")
		return 2
	}
	term := make(chan os.Signal, 1)
	signal.Notify(term, syscall.SIGTERM)
	if os.Getenv("FAKE_S3_WAITS") != "" && os.Getenv("ZEPH_S3_START_WAIT") != "" {
		<-term
		return 0
	}
	master, _ := os.ReadFile(os.Getenv("ZEPH_S3_MASTER_KEY_FILE"))
	fmt.Printf("s3 http://127.0.0.1\nbuckets %s\naccess key %s\nmaster key %s\n",
		os.Getenv("ZEPH_S3_BUCKETS"), os.Getenv("ZEPH_S3_ACCESS_KEY"), master)
	<-term
	return 0
}

// s3Lab returns options for a lab of fake daemons with an S3 server, and a buffer that collects Up's output.
func s3Lab(t *testing.T) (Options, *strings.Builder) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	programs := t.TempDir()
	if err := os.Symlink(self, filepath.Join(programs, s3Program)); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", programs)
	f := &fakeMons{}
	opts := f.options(t, filepath.Join(t.TempDir(), "lab"))
	talk := &strings.Builder{}
	opts.S3, opts.Progress = true, talk
	return opts, talk
}

func TestS3KeepsItsSecretOutOfLogs(t *testing.T) {
	opts, talk := s3Lab(t)
	l := up(t, &fakeMons{}, opts)
	file := filepath.Join(l.Dir(), "s3", "credentials")
	if said := talk.String(); strings.Contains(said, l.S3().SecretKey) || !strings.Contains(said, "secret key in "+file) {
		t.Errorf("want the file instead of the secret key:\n%s", said)
	}
}

func TestS3(t *testing.T) {
	opts, talk := s3Lab(t)
	opts.ShowSecrets = true
	l := up(t, &fakeMons{}, opts)
	first := l.S3()
	if first == nil {
		t.Fatal("no server")
	}
	if at, err := net.Dial("tcp", strings.TrimPrefix(first.Endpoint, "http://")); err != nil {
		t.Error(err)
	} else {
		at.Close()
	}
	for _, want := range []string{"pool s3     size 3, min_size 2, 32 PGs", "s3          " + first.Endpoint + "   access key " + first.AccessKey + "   secret key " + first.SecretKey,
		"AWS_ACCESS_KEY_ID=" + first.AccessKey + " AWS_SECRET_ACCESS_KEY=" + first.SecretKey + " aws --endpoint-url " + first.Endpoint + " s3 ls\n"} {
		if !strings.Contains(talk.String(), want) {
			t.Errorf("no %q in\n%s", want, talk)
		}
	}
	checkS3Output(t, l, "buckets demo\naccess key "+first.AccessKey+"\n")
	if info, err := os.Stat(s3KeysFile(filepath.Join(l.Dir(), "s3"))); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("file with the keys: %v, %v", info.Mode(), err)
	}

	// When a lab that had an S3 server restarts, the server keeps its address and keys. The restart must work even if
	// the initial bucket has been deleted.
	if err := l.Down(t.Context()); err != nil {
		t.Fatal(err)
	}
	if now := l.S3(); now != nil {
		t.Errorf("after down: %v", now)
	}
	l = up(t, &fakeMons{}, Options{Dir: l.Dir(), Bin: opts.Bin, connect: opts.connect})
	if again := l.S3(); again == nil || *again != *first {
		t.Errorf("again: %v, want %v", again, first)
	}
	checkS3Output(t, l, "buckets \n")
}

// TestS3WithoutClusterKeys checks that the gateway gets a master key, and keeps it, if the monitors cannot provide one.
func TestS3WithoutClusterKeys(t *testing.T) {
	opts, _ := s3Lab(t)
	l := up(t, &fakeMons{}, opts)
	checkS3Output(t, l, "master key \n")
	var key []byte
	for range 2 {
		err := l.Down(t.Context())
		s, loadErr := l.load()
		if err != nil || loadErr != nil {
			t.Fatal(err, loadErr)
		}
		s.Keys = false // as in a lab that release 0.1 created
		if err := l.save(s); err != nil {
			t.Fatal(err)
		}
		l = up(t, &fakeMons{}, Options{Dir: l.Dir(), Bin: opts.Bin, connect: opts.connect})
		if key == nil {
			if key, err = os.ReadFile(filepath.Join(l.Dir(), "s3", "master.key")); len(key) != 44 {
				t.Fatalf("the master key is %q, %v", key, err)
			}
		}
		checkS3Output(t, l, "master key "+string(key)+"\n")
	}
}

func checkS3Output(t *testing.T, l *Lab, want string) {
	t.Helper()
	if out, err := os.ReadFile(filepath.Join(l.Dir(), "s3", "stdout")); err != nil || !strings.Contains(string(out), want) {
		t.Errorf("zeph-s3 has printed %q, %v; want %q", out, err, want)
	}
}

// TestS3WithGivenKeys checks that no output contains a user-supplied secret.
func TestS3WithGivenKeys(t *testing.T) {
	opts, talk := s3Lab(t)
	t.Setenv("MINIO_ROOT_USER", "app")
	t.Setenv("MINIO_ROOT_PASSWORD", "chosen-secret")
	l := up(t, &fakeMons{}, opts)
	if !strings.Contains(talk.String(), "AWS_ACCESS_KEY_ID=$MINIO_ROOT_USER AWS_SECRET_ACCESS_KEY=$MINIO_ROOT_PASSWORD aws ") || strings.Contains(talk.String(), "chosen") {
		t.Errorf("printed\n%s", talk)
	}
	checkS3Output(t, l, "access key \n") // zeph-s3 reads MINIO_ROOT_USER itself
}

// TestS3AfterFailedFirstStart checks that a later Up, without the option, starts a gateway whose first start has failed
// before or after its process was created, and that it still creates the first bucket.
func TestS3AfterFailedFirstStart(t *testing.T) {
	for name, variable := range map[string]string{"no process": "PATH", "the process exits": "MINIO_ROOT_USER"} {
		t.Run(name, func(t *testing.T) {
			opts, _ := s3Lab(t)
			before := os.Getenv(variable)
			t.Setenv(variable, "wrong")
			if _, err := Up(t.Context(), opts); err == nil || !strings.Contains(err.Error(), "s3: ") {
				t.Fatalf("the first start: %v", err)
			}
			t.Setenv(variable, before)
			opts.S3 = false
			checkS3Output(t, up(t, &fakeMons{}, opts), "buckets demo\n")
		})
	}
}

// TestS3Fails checks that Up fails and leaves no process behind if the requested S3 server does not start.
// TestS3WaitsInForeground checks that a gateway that is waiting for the cluster outlasts Up's timeout.
func TestS3WaitsInForeground(t *testing.T) {
	opts, talk := s3Lab(t)
	l := up(t, &fakeMons{}, opts)
	if err := l.Down(t.Context()); err != nil {
		t.Fatal(err)
	}
	t.Setenv("FAKE_S3_WAITS", "1")
	opts.Foreground = true
	expired, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	conn, err := opts.dial()(t.Context(), l)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	err = l.update(t.Context(), func(s *state) error {
		return (&startup{l: l, opts: opts, s: s}).printS3(expired, conn)
	})
	if err != nil || l.S3() == nil || !strings.Contains(talk.String(), "serves as soon as the cluster does") {
		t.Errorf("gateway %v, error %v, after\n%s", l.S3(), err, talk)
	}
}

func TestS3Fails(t *testing.T) {
	opts, _ := s3Lab(t)
	t.Setenv("MINIO_ROOT_USER", "app")
	if l, err := Up(t.Context(), opts); err == nil || !strings.Contains(err.Error(), "a secret key has 8 to 128 characters") {
		t.Fatalf("%v, %v", l, err)
	}
	l, err := Open(opts.Dir) // the pool already existed, so the data is kept
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range list(t, l) {
		if d.State != Stopped {
			t.Errorf("%+v", d)
		}
	}
	t.Setenv("PATH", "")
	if _, err := FindS3(); err == nil || !strings.Contains(err.Error(), "make s3 builds it") {
		t.Errorf("without the program: %v", err)
	}
}
