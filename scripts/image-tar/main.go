// Command image-tar writes the container image as a file for docker load or podman load, without needing a container
// engine:
//
//	make image-tar                          dist/zeph-image.tar
//	docker load -i dist/zeph-image.tar
//
// If the output file name ends in .gz, the file is compressed. The image is identical to the one built by the
// Dockerfile's "local" target, and a test verifies this.
package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"
)

// user is the uid that the container's processes run as. It also owns the volume mount points.
const user = 65532

// defaultCommand matches the CMD in the Dockerfile.
const defaultCommand = "zeph lab up --foreground --page-listen 0.0.0.0:9283"

func main() {
	from := flag.String("binaries", "dist/image", "`directory` with the binary zeph")
	arch := flag.String("arch", runtime.GOARCH, "`architecture` of the binaries, as in GOARCH")
	to := flag.String("o", "dist/zeph-image.tar", "`file` to write")
	name := flag.String("name", "zeph:latest", "`name` of the image")
	version := flag.String("version", "unknown", "`version` to put into a label")
	revision := flag.String("revision", "unknown", "`commit` to put into a label")
	command := flag.String("command", defaultCommand, "the `words` of the command that containers run by default")
	certs := flag.String("certificates", "", "only write the image's root certificates to this `file`, for the Dockerfile")
	flag.Parse()
	var err error
	if *certs != "" {
		err = writeCertificates(*certs)
	} else {
		err = run(*from, *to, *name, *arch, *version, *revision, *command)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "image-tar:", err)
		os.Exit(1)
	}
}

func run(from, to, name, arch, version, revision, command string) error {
	layer, err := layer(from)
	if err != nil {
		return err
	}
	config, err := config(layer, arch, version, revision, command)
	if err != nil {
		return err
	}
	image, err := archive(name, layer, config)
	if err != nil {
		return err
	}
	if strings.HasSuffix(to, ".gz") {
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		if _, err := w.Write(image); err != nil {
			return err
		}
		if err := w.Close(); err != nil {
			return err
		}
		image = packed.Bytes()
	}
	if err := os.WriteFile(to, image, 0o644); err != nil {
		return err
	}
	fmt.Printf("%s: %s, %.1f MB\n", to, name, float64(len(image))/1e6)
	return nil
}

// layer returns the image's file system as a tar file. The output is reproducible for the same binaries.
func layer(from string) ([]byte, error) {
	var buf bytes.Buffer
	w := tar.NewWriter(&buf)
	for _, dir := range []string{"cluster/", "data/", "keys/", "tmp/"} {
		if err := w.WriteHeader(&tar.Header{Name: dir, Mode: 0o755, Uid: user, Gid: user, Typeflag: tar.TypeDir}); err != nil {
			return nil, err
		}
	}
	for _, dir := range []string{"etc/", "etc/ssl/", "etc/ssl/certs/"} {
		if err := w.WriteHeader(&tar.Header{Name: dir, Mode: 0o755, Typeflag: tar.TypeDir}); err != nil {
			return nil, err
		}
	}
	if err := put(w, certificatesPath, 0o644, certificates()); err != nil {
		return nil, err
	}
	text, err := os.ReadFile(filepath.Join(from, "zeph"))
	if err != nil {
		return nil, fmt.Errorf("%w: make image-binaries builds it", err)
	}
	if err := put(w, "usr/bin/zeph", 0o755, text); err != nil {
		return nil, err
	}
	for _, link := range []string{"zeph-mon", "zeph-osd", "zeph-kube", "zeph-s3", "s3"} {
		if err := w.WriteHeader(&tar.Header{Name: "usr/bin/" + link, Mode: 0o777, Typeflag: tar.TypeSymlink, Linkname: "zeph"}); err != nil {
			return nil, err
		}
	}
	if err := w.Close(); err != nil { // writes the tar trailer
		return nil, err
	}
	return buf.Bytes(), nil
}

func put(w *tar.Writer, name string, mode int64, text []byte) error {
	if err := w.WriteHeader(&tar.Header{Name: name, Mode: mode, Size: int64(len(text))}); err != nil {
		return err
	}
	_, err := w.Write(text)
	return err
}

// config returns the image's configuration, according to the OCI image specification.
func config(layer []byte, arch, version, revision, command string) ([]byte, error) {
	return json.Marshal(map[string]any{
		"architecture": arch, "os": "linux", "created": time.Unix(0, 0).UTC(),
		"config": map[string]any{
			"User": fmt.Sprintf("%d:%d", user, user),
			"Env":  []string{"PATH=/usr/bin", "ZEPH_CLUSTER=/cluster/zeph.yaml"},
			"Cmd":  strings.Fields(command),

			"ExposedPorts": map[string]any{"9283/tcp": struct{}{}, "9000/tcp": struct{}{}},
			"Labels": map[string]string{
				"org.opencontainers.image.title":       "zeph",
				"org.opencontainers.image.description": "A small Ceph over ZeroMQ",
				"org.opencontainers.image.licenses":    "Apache-2.0",
				"org.opencontainers.image.version":     version,
				"org.opencontainers.image.revision":    revision,
			},
		},
		"rootfs": map[string]any{"type": "layers", "diff_ids": []string{"sha256:" + sum(layer)}},
	})
}

func sum(b []byte) string {
	s := sha256.Sum256(b)
	return hex.EncodeToString(s[:])
}

// archive returns a tar file in the format of "docker save": a manifest, plus the config and layer files that the
// manifest references.
func archive(name string, layer, config []byte) ([]byte, error) {
	layerName, configName := sum(layer)+"/layer.tar", sum(config)+".json"
	list, err := json.Marshal([]map[string]any{{"Config": configName, "RepoTags": []string{name}, "Layers": []string{layerName}}})
	if err != nil {
		return nil, err
	}
	var buf bytes.Buffer
	w := tar.NewWriter(&buf)
	for _, f := range []struct {
		name string
		text []byte
	}{{layerName, layer}, {configName, config}, {"manifest.json", list}} {
		if err := put(w, f.name, 0o644, f.text); err != nil {
			return nil, err
		}
	}
	if err := w.Close(); err != nil { // writes the tar trailer
		return nil, err
	}
	return buf.Bytes(), nil
}
