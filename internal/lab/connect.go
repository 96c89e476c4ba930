package lab

import (
	"context"

	"zeph/internal/net/clienttransport"
	"zeph/internal/net/messenger/zmq"
	"zeph/internal/run/realtime"
	"zeph/pkg/client"
)

// Connect connects a client to the lab's cluster.
func (l *Lab) Connect(ctx context.Context) (*client.Client, error) {
	cluster, err := l.readCluster()
	if err != nil {
		return nil, err
	}
	return l.connectWith(ctx, cluster)
}

// connectWith is like Connect, with the keys that cluster selects.
func (l *Lab) connectWith(ctx context.Context, cluster *realtime.Cluster) (*client.Client, error) {
	s, err := l.load()
	if err != nil {
		return nil, err
	}
	transport, err := clienttransport.New(s.Messenger, l.clientSettings(s, FirstClient))
	if err != nil {
		return nil, err
	}
	return client.Connect(ctx, client.Config{Cluster: cluster, Transport: transport, Name: cluster.Keys.NameOr("lab")})
}

// readCluster returns the lab's cluster file, with the lab's own keys.
func (l *Lab) readCluster() (*realtime.Cluster, error) {
	cluster, err := realtime.ReadCluster(l.ClusterFile())
	if err != nil {
		return nil, err
	}
	cluster.Keys.Path = "" // a keyring that the environment selects belongs to another cluster
	return cluster, nil
}

// ClientSettings returns the settings for a client that connects from the given node of the lab's network. node is a
// client name (client.0, client.1 and so on) or a daemon's name. A client on a daemon's node is affected by the same
// network partitions as that daemon. Without Options.Netns, all clients share the host's network.
func (l *Lab) ClientSettings(ctx context.Context, node string) (zmq.Settings, error) {
	var settings zmq.Settings
	err := l.update(ctx, func(s *state) error {
		settings = l.clientSettings(s, node)
		if !s.Netns {
			return nil
		}
		return l.connectNode(s, node)
	})
	return settings, err
}

func (l *Lab) clientSettings(s *state, node string) zmq.Settings {
	if !s.Netns {
		return zmq.Settings{}
	}
	return zmq.Settings{Dial: DialFrom(l.namespace(node))}
}

// dialer connects to the monitors of a lab.
type dialer func(context.Context, *Lab) (commander, error)

func (o *Options) dial() dialer {
	if o.connect != nil {
		return o.connect
	}
	return func(ctx context.Context, l *Lab) (commander, error) {
		c, err := l.Connect(ctx)
		if err != nil {
			return nil, err
		}
		return clientCommander{c}, nil
	}
}

// commander sends commands to monitors.
type commander interface {
	// MonCommand sends a command to any monitor and returns the JSON reply.
	MonCommand(ctx context.Context, name string, args map[string]string) ([]byte, error)
	Close() error
}

// clientCommander adapts a client.Client to the commander interface.
type clientCommander struct{ *client.Client }

func (a clientCommander) MonCommand(ctx context.Context, name string, args map[string]string) ([]byte, error) {
	answer, err := a.Client.MonCommand(ctx, name, args)
	if err != nil {
		return nil, err
	}
	return answer.JSON, nil
}
