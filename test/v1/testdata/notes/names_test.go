package main

import (
	"errors"
	"io/fs"
	"strings"
	"testing"

	"zeph/gateway/s3/s3test"
	"zeph/pkg/client"
	"zeph/pkg/store/disk"
	"zeph/zephtest"
)

// A program can name every type that the public packages take or return.
var (
	_ func(*s3test.Server, string, string) s3test.Credentials = (*s3test.Server).User
	_ *disk.JournalLoss                                       = disk.LossError{}.Journal
	_ client.Login                                            = client.Login{Key: client.KeyringEntry{}.Key}
)

func TestConnect(t *testing.T) {
	z := zephtest.Start(t, 1, 1)
	var transport client.Transport = z.Transport()
	cluster := &client.Cluster{FSID: z.File().FSID, Mons: []client.ClusterMon{z.File().Mons[0]}}
	c, err := client.Connect(t.Context(), client.Config{Cluster: cluster, Transport: transport, Limits: client.Limits{}})
	if err != nil {
		t.Fatal(err)
	}
	c.Close()
}

// Without a Transport, Connect takes the default one, which reads $ZEPH_MESSENGER.
func TestDefaultTransport(t *testing.T) {
	t.Setenv("ZEPH_MESSENGER", "pigeons")
	_, err := client.Connect(t.Context(), client.Config{Cluster: new(client.Cluster)})
	if err == nil || !strings.Contains(err.Error(), "pigeons") {
		t.Errorf("got %v", err)
	}
}

func TestReadCluster(t *testing.T) {
	if _, err := client.ReadCluster(t.TempDir() + "/zeph.yaml"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v", err)
	}
}
