package api

// testLateSelfCopy changes an object just before a copy onto itself commits, which must not undo the change.
func testLateSelfCopy(w *wire, hook *commitHook) {
	const rewrite, inPlace = "x-amz-checksum-algorithm: SHA256", "x-amz-meta-a: b"
	copyOnto := func(result, source string, headers ...string) {
		w.Helper()
		w.want(result, "PUT /k", "", append(headers, w.source(source), "x-amz-metadata-directive: REPLACE")...)
	}
	start := func() string { return w.want("200", "PUT /k", "old").header.Get("ETag") }
	replace := func() { w.want("200", "PUT /k", "precious") }
	var lose func(times int)
	lose = func(times int) {
		if times > 0 {
			hook.before(func() { replace(); lose(times - 1) })
		}
	}
	races := func(how string) {
		for _, c := range [][2]string{{"x-amz-copy-source-if-match", "PreconditionFailed"},
			{"If-Match", "PreconditionFailed"}, {"x-amz-meta-unconditional", "200"}} {
			etag := start()
			hook.before(replace)
			copyOnto(c[1], "k", how, c[0]+": "+etag)
			w.intact()
		}

		hook.before(func() {
			w.want("200", "PUT /k?tagging", "<Tagging><TagSet><Tag><Key>late</Key><Value/></Tag></TagSet></Tagging>")
		})
		copyOnto("200", "k", how)
		w.has(w.want("200", "GET /k?tagging", "").body, "late")

		lose(selfCopyAttempts)
		copyOnto("OperationAborted", "k", how)
		w.intact()

		hook.before(func() { w.want("204", "DELETE /k", "") })
		copyOnto("NoSuchKey", "k", how)
		w.want("NoSuchKey", "GET /k", "")

		copyOnto("200", "k", how, "x-amz-copy-source-if-match: "+start())
	}
	races(rewrite)
	races(inPlace)
	inParts := func(result string, meanwhile func()) {
		w.Helper()
		start()
		upload := "/k?uploadId=" + w.begin("k")
		etag := w.element(w.want("200", "PUT "+upload+"&partNumber=1", "", w.source("k")).body, "ETag")
		hook.before(meanwhile)
		w.want(result, "POST "+upload,
			"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>"+etag+"</ETag></Part></CompleteMultipartUpload>")
	}
	inParts("200", func() {})
	inParts("OperationAborted", func() { w.want("204", "DELETE /k", "") })
	w.want("NoSuchKey", "GET /k", "")
	inParts("OperationAborted", replace)
	w.intact()

	hook.before(replace)
	copyOnto("OperationAborted", "k?versionId=null")
	w.intact()

	w.want("200", "PUT /?versioning", enableVersioning)
	races(rewrite)
	// A version that is named by its ID stays what it is, so it may be restored over a newer one.
	version := versionIn(w.want("200", "PUT /k", "precious"))
	hook.before(func() { start() })
	copyOnto("200", "k?versionId="+version)
	w.intact()
}
