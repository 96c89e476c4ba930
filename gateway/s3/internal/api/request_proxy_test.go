package api

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"zeph/zephtest"
)

// serveWith starts a gateway that has a bucket with the object k.
func serveWith(t *testing.T, edit func(*Config)) *wire {
	cluster := zephtest.Start(t, 1, 1)
	cluster.Pool("s3")
	w := serveWithClock(t, cluster, time.Now, edit)
	w.T, w.bucket = t, "files"
	w.want("200", "PUT /", "")
	w.want("200", "PUT /k", "precious")
	return &w
}

func TestForwardedHeaders(t *testing.T) {
	const from, https = "X-Forwarded-For: ", "X-Forwarded-Proto: https"
	for list, isTrusted := range map[string]bool{"": false, "10.0.0.0/8": false, "127.0.0.1 10.0.0.0/8": true} {
		w := serveWith(t, func(c *Config) { c.Proxies, _ = ParseProxies(strings.Fields(list)) })
		w.policy(`{"Effect":"Allow","Principal":"*","Action":"s3:*","Resource":"ARN/*","Condition":` +
			`{"IpAddress":{"aws:SourceIp":"192.0.2.7/32"},"Bool":{"aws:SecureTransport":"true"}}}`)
		for _, c := range []struct {
			want    string
			headers []string
		}{
			{"200", []string{https, from + "192.0.2.7"}},
			{"200", []string{https, from + "192.0.2.7", "Expect: 100-continue"}},
			{"200", []string{https, from + "junk, [::ffff:192.0.2.7]:80, 10.1.1.1"}},
			{"AccessDenied", []string{https, from + "192.0.2.7, 192.0.2.8"}},
			{"AccessDenied", []string{https, from + "192.0.2.7", from + "192.0.2.8"}},
			{"AccessDenied", []string{https + ", http", from + "192.0.2.7"}},
			{"AccessDenied", []string{"X-Forwarded-Ssl: on", from + "192.0.2.7"}},
			{"AccessDenied", []string{https, "X-Real-IP: 192.0.2.7"}},
			{"InvalidArgument", []string{https, from + "192.0.2.7, unknown"}},
		} {
			if !isTrusted {
				c.want = "AccessDenied"
			}
			w.as(nobody).want(c.want, "PUT /a", "new", c.headers...)
		}
		upload := "/a?uploadId=" + w.begin("a")
		etag := w.want("200", "PUT "+upload+"&partNumber=1", "part").header.Get("ETag")
		done := w.want("200", "POST "+upload, "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>"+etag+
			"</ETag></Part></CompleteMultipartUpload>", https)
		if strings.Contains(done.body, "<Location>https://") != isTrusted {
			t.Errorf("with the proxies %q: %s", list, done.body)
		}
	}
}

// Whatever a client claims, it is known by the address that the proxy appends.
func FuzzForwardedFor(f *testing.F) {
	f.Add("10.0.0.0/8", "10.0.0.2,junk")
	f.Fuzz(func(t *testing.T, network, claim string) {
		proxy, client := netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("192.0.2.7")
		p, err := ParseProxies([]string{network, proxy.String()})
		if err != nil || p.contains(client) {
			return
		}
		hops := strings.Split(claim, ",")
		if got, err := p.client(hops, proxy); err == nil && !got.IsValid() {
			t.Error("neither an address nor an error")
		}
		if got, err := p.client(append(hops, client.String()), proxy); got != client {
			t.Errorf("the client is %v: %v", got, err)
		}
	})
}

func TestOnlyDefaultCORSExposesAllHeaders(t *testing.T) {
	const origin, exposed = "Origin: http://page.test", "Access-Control-Expose-Headers"
	w := serveWith(t, func(c *Config) { c.Origin = "*" })
	for _, r := range []reply{w.want("200", "GET /k", "", origin), w.want("NoSuchKey", "GET /none", "", origin)} {
		if !strings.Contains(r.header.Get(exposed), "*") || r.header.Get("Access-Control-Allow-Credentials") != "" {
			t.Errorf("by default: %v", r.header)
		}
	}
	w.want("200", "PUT /?cors", "<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod>"+
		"<AllowedOrigin>*</AllowedOrigin></CORSRule></CORSConfiguration>")
	h := w.want("200", "GET /k", "", origin).header
	if strings.Contains(h.Get(exposed), "*") || h.Get("Access-Control-Allow-Credentials") == "true" {
		t.Errorf("with a rule: %v", h)
	}
}
