package lab

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"zeph/internal/disk/durable"
	"zeph/internal/text/textfile"
)

// s3Keys holds the root user's access key and secret key.
type s3Keys struct {
	AccessKey string `json:"access_key"`
	SecretKey string `json:"secret_key"`
}

// environment returns the variable assignments that pass the keys to AWS clients.
func (k s3Keys) environment() string {
	return "AWS_ACCESS_KEY_ID=" + k.AccessKey + " AWS_SECRET_ACCESS_KEY=" + k.SecretKey
}

// ownS3Keys returns the S3 keys stored in the gateway's directory, generating them on first use.
func ownS3Keys(dir string) (s3Keys, error) {
	keys, err := readS3Keys(dir)
	if !errors.Is(err, fs.ErrNotExist) {
		return keys, err
	}
	keys = s3Keys{rand.Text()[:20], rand.Text()}
	text := fmt.Sprintf("[default]\naws_access_key_id = %s\naws_secret_access_key = %s\n", keys.AccessKey, keys.SecretKey)
	return keys, errors.Join(durable.MkdirPrivate(dir), durable.WriteFile(s3KeysFile(dir), []byte(text), 0o600))
}

// ownMasterKey returns the file with the gateway's master key, generating it on first use.
func ownMasterKey(dir string) (string, error) {
	file := filepath.Join(dir, "master.key")
	if _, err := os.Stat(file); !errors.Is(err, fs.ErrNotExist) {
		return file, err
	}
	key := make([]byte, 32)
	rand.Read(key) // never fails
	text := base64.StdEncoding.AppendEncode(nil, key)
	return file, errors.Join(durable.MkdirPrivate(dir), durable.WriteFile(file, text, 0o600))
}

// s3KeysFile returns the path of the file that holds the S3 keys that the lab generated, in the format of
// ~/.aws/credentials.
func s3KeysFile(dir string) string { return filepath.Join(dir, "credentials") }

func readS3Keys(dir string) (keys s3Keys, err error) {
	text, err := os.ReadFile(s3KeysFile(dir))
	if err != nil {
		return keys, err
	}
	for line := range strings.Lines(string(textfile.Decode(text))) {
		name, value, _ := strings.Cut(line, "=")
		switch strings.TrimSpace(name) {
		case "aws_access_key_id":
			keys.AccessKey = strings.TrimSpace(value)
		case "aws_secret_access_key":
			keys.SecretKey = strings.TrimSpace(value)
		}
	}
	if keys.AccessKey == "" || keys.SecretKey == "" {
		return keys, fmt.Errorf("%s has no keys: remove the file, and the next start generates new ones", s3KeysFile(dir))
	}
	return keys, nil
}

// givenS3Keys returns shell expressions, such as "$MINIO_ROOT_USER", for the environment variables that supply
// zeph-s3's keys. The lab prints these instead of the values, so that its output never contains a secret that the user
// chose. It returns nil if none of the variables is set.
func givenS3Keys() *s3Keys {
	given := s3Keys{
		variableOf("ZEPH_S3_ACCESS_KEY", "MINIO_ROOT_USER", "MINIO_ACCESS_KEY"),
		variableOf("ZEPH_S3_SECRET_KEY", "MINIO_ROOT_PASSWORD", "MINIO_SECRET_KEY"),
	}
	if given == (s3Keys{}) {
		return nil
	}
	return &given
}

// variableOf returns a shell expression for the value of the first environment variable in names that is set. A
// variable NAME also counts as set if NAME_FILE names a file that holds its value. It returns "" if none is set.
func variableOf(names ...string) string {
	for _, name := range names {
		switch {
		case os.Getenv(name) != "":
			return "$" + name
		case os.Getenv(name+"_FILE") != "":
			return "$(cat $" + name + "_FILE)"
		}
	}
	return ""
}
