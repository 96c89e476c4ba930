// Command idp is an identity provider for tests. It issues tokens in the formats that Okta and AWS document, and
// listens only on loopback:
//
//	$ go run .
//	okta http://127.0.0.1:40001/oauth2/default 0oa1zeph
//	aws http://127.0.0.1:40002 zeph
//
// Each line shows an issuer and an audience for which it issues tokens. In addition to the standard protocol, the Okta
// and AWS servers each have an endpoint that hands out tokens directly, standing in for an Okta application or "aws sts
// get-web-identity-token":
//
//	http://127.0.0.1:40001/token?user=alice                      members of groups: alice (app-writers), bob (none)
//	http://127.0.0.1:40002/token?role=backup&audience=zeph
//
// The Okta server also supports the device authorization flow: a user opens the verification page, enters the code, and
// approves the login.
package main

import (
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"time"
)

func main() {
	log.SetFlags(0)
	untilEOF := flag.Bool("until-eof", false, "end when the standard input does, and so with the test that started it")
	flag.Parse()
	for _, start := range []func(at string) (line string, h http.Handler, err error){okta, aws} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			log.Fatal(err)
		}
		line, h, err := start("http://" + l.Addr().String())
		if err != nil {
			log.Fatal(err)
		}
		go func() { log.Fatal((&http.Server{Handler: h, ReadHeaderTimeout: 10 * time.Second}).Serve(l)) }()
		fmt.Println(line)
	}
	if *untilEOF {
		io.Copy(io.Discard, os.Stdin)
		return
	}
	select {}
}
