package clienttest

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/xml"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"

	"github.com/minio/minio-go/v7/pkg/signer"
	"github.com/versity/versitygw/auth"
)

// adminName is the name of the command that versitygw's tests run to create users. The test binary emulates that
// command.
const adminName = "versitygw"

// runAdmin executes a command such as
//
//	admin -a KEY -s SECRET -er URL create-user -a KEY -s SECRET -r ROLE
//
// and returns the exit code.
func runAdmin(args []string) int {
	var by, user auth.Account
	var endpoint, role, bucket, owner string
	global := flag.NewFlagSet(adminName, flag.ExitOnError)
	global.StringVar(&by.Access, "a", "", "access key")
	global.StringVar(&by.Secret, "s", "", "secret key")
	global.StringVar(&endpoint, "er", "", "URL of the server")
	_ = global.Parse(args[1:])
	command := flag.NewFlagSet(global.Arg(0), flag.ExitOnError)
	command.StringVar(&user.Access, "a", "", "access key of the user")
	command.StringVar(&user.Secret, "s", "", "secret key of the user")
	command.StringVar(&role, "r", "", "role of the user")
	command.StringVar(&bucket, "b", "", "name of the bucket")
	command.StringVar(&owner, "o", "", "new owner of the bucket")
	_ = command.Parse(global.Args()[1:])
	user.Role = auth.Role(role)

	var body []byte
	parameters := url.Values{}
	switch command.Name() {
	case "create-user":
		body, _ = xml.Marshal(user)
	case "delete-user":
		parameters.Set("access", user.Access)
	case "change-bucket-owner":
		parameters = url.Values{"bucket": {bucket}, "owner": {owner}}
	}
	answer, err := send(by, endpoint+"/"+command.Name()+"?"+parameters.Encode(), body)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	fmt.Println(answer)
	return 0
}

// send sends a signed request to the server, and returns the response.
func send(by auth.Account, to string, body []byte) (string, error) {
	request, err := http.NewRequest(http.MethodPatch, to, bytes.NewReader(body))
	if err != nil {
		return "", err
	}
	sum := sha256.Sum256(body)
	request.Header.Set("X-Amz-Content-Sha256", hex.EncodeToString(sum[:]))
	answer, err := http.DefaultClient.Do(signer.SignV4(*request, by.Access, by.Secret, "", os.Getenv("AWS_DEFAULT_REGION")))
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode >= 400 {
		err = parseError(text)
	}
	return string(text), err
}

// parseError returns the error that a response describes.
func parseError(text []byte) error {
	var e struct{ Code, Message string }
	if err := xml.Unmarshal(text, &e); err != nil {
		return err
	}
	return fmt.Errorf("%s: %s", e.Code, e.Message)
}
