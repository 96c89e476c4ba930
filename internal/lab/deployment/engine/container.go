package engine

import (
	"net"
	"path"
	"slices"
	"strings"
)

// The labels that all versions of Compose put on containers.
const (
	ProjectLabel = "com.docker.compose.project"
	ServiceLabel = "com.docker.compose.service"
)

// Container is the part of docker inspect's output that chaos runs use.
type Container struct {
	ID    string `json:"Id"`
	Name  string
	Path  string // the binary
	Args  []string
	State struct {
		Running, Paused bool
		Pid             int // on the host
		StartedAt       string
	}
	Config struct {
		Hostname string
		Env      []string
		Labels   map[string]string
	}
	HostConfig      struct{ AutoRemove bool }
	Mounts          []Mount
	NetworkSettings struct{ Networks map[string]Endpoint }
}

// Mount is a volume or directory in a container.
type Mount struct {
	Type, Name, Source, Destination string
	RW                              bool
}

// Endpoint holds a container's addresses in one network.
type Endpoint struct{ IPAddress, GlobalIPv6Address string }

// Project returns the name of the container's Compose project.
func (c *Container) Project() string { return c.Config.Labels[ProjectLabel] }

// Service returns the name of the container's Compose service.
func (c *Container) Service() string { return c.Config.Labels[ServiceLabel] }

// Env returns the value of an environment variable, or "".
func (c *Container) Env(name string) string {
	for _, e := range slices.Backward(c.Config.Env) { // the last one counts
		if value, ok := strings.CutPrefix(e, name+"="); ok {
			return value
		}
	}
	return ""
}

// Address returns the container's address in one of its project's networks, such as "public", or "" if it has none.
func (c *Container) Address(network string) string {
	for name, n := range c.NetworkSettings.Networks {
		if strings.HasSuffix(name, "_"+network) {
			return n.IPAddress
		}
	}
	return ""
}

// HostDir returns the host's directory that is mounted at a path in the container, or "".
func (c *Container) HostDir(destination string) string {
	for _, m := range c.Mounts {
		if m.Destination == destination {
			return m.Source
		}
	}
	return ""
}

// CanWrite reports whether something is mounted writable at a path in the container.
func (c *Container) CanWrite(destination string) bool {
	return slices.ContainsFunc(c.Mounts, func(m Mount) bool { return m.Destination == destination && m.RW })
}

// Runs reports whether the container's command starts a daemon with the given binary.
func (c *Container) Runs(binary string) bool {
	return path.Base(c.Path) == binary && slices.Contains(c.Args, "run")
}

// DataDir returns the path of the daemon's data directory inside the container.
func (c *Container) DataDir() string {
	dir := c.Env("ZEPH_DATA")
	for i, arg := range c.Args {
		if value, ok := strings.CutPrefix(arg, "--data="); ok {
			dir = value
		} else if i > 0 && c.Args[i-1] == "--data" {
			dir = arg
		}
	}
	return strings.ReplaceAll(dir, "%h", c.Config.Hostname)
}

// DataVolume returns the name of the volume that holds the data directory, or "" if that is not on a volume.
func (c *Container) DataVolume() string {
	for _, m := range c.Mounts {
		if m.Type == "volume" && strings.HasPrefix(c.DataDir()+"/", m.Destination+"/") {
			return m.Name
		}
	}
	return ""
}

// ListensOn reports whether an endpoint, such as tcp://10.77.1.5:6800, has one of the container's addresses.
func (c *Container) ListensOn(endpoint string) bool {
	host, _, err := net.SplitHostPort(strings.TrimPrefix(endpoint, "tcp://"))
	if err != nil || host == "" {
		return false
	}
	for _, n := range c.NetworkSettings.Networks {
		if host == n.IPAddress || host == n.GlobalIPv6Address {
			return true
		}
	}
	return false
}
