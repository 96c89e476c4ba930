#!/usr/bin/env bash
# Start Kubernetes, and run a command with KUBECONFIG set. It must itself run under isolate.sh, which stops everything.
#
#   test/k8s/cluster.sh COMMAND [ARGUMENT ...]
#
# Each node has its own kubelet and containerd. The nodes share one network namespace, with a bridge for the pods. The
# archives in K8S_IMAGES are imported on every node. With KEEP=1, the cluster outlives the command until Ctrl-C.
set -euo pipefail
: "${K8S_STATE:?run this under isolate.sh}"

nodes=(node-a node-b node-c node-d.example.org)
host=10.88.0.1    # the bridge's address, where the control plane, the kubelets and DNS listen
domain=zeph.test  # not cluster.local, so that the chart cannot depend on the default
state=$K8S_STATE
export KUBECONFIG=$state/kubeconfig HOME=$state

for program in etcd kube-{apiserver,controller-manager,scheduler,proxy} kubelet kubectl helm coredns containerd ctr \
	runc iptables openssl /usr/lib/cni/bridge; do
	command -v "$program" >/dev/null || { echo "$0: $program is missing; see test/README.md" >&2; exit 1; }
done

# start runs a daemon in the background, with its output in /var/log/NAME.log and its process id in /run/NAME.pid.
start() {
	local name=$1
	shift
	"$@" >"/var/log/$name.log" 2>&1 &
	echo $! >"/run/$name.pid"
}

# await repeats a command until it succeeds. If it never does, await prints the end of /var/log/NAME.log.
await() {
	local name=$1 deadline=$((SECONDS + 180))
	shift
	until "$@" >/dev/null 2>&1; do
		if ((SECONDS > deadline)); then
			echo "$0: $name did not start; the end of its log:" >&2
			tail -n 30 "/var/log/$name.log" >&2
			exit 1
		fi
		sleep 0.5
	done
}

start_network() {
	ip link add pods type bridge
	ip addr add "$host/16" dev pods
	ip link set pods address 02:00:00:00:00:01 up
	ip route add 10.96.0.0/16 dev pods # Services; kube-proxy rewrites these addresses
	echo 1 >/proc/sys/net/ipv4/ip_forward
	echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables
	mkdir "$state/cni"
	# host-local hands out addresses in rotation, so a pod that is recreated gets a new one.
	cat >"$state/cni/pods.conflist" <<-END
		{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "pods", "hairpinMode": true,
		  "ipam": {"type": "host-local", "subnet": "10.88.0.0/16", "routes": [{"dst": "10.96.0.0/16", "gw": "$host"}]}}]}
	END
}

start_control_plane() {
	openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=kubernetes -addext "subjectAltName=IP:$host,IP:10.96.0.1" \
		-keyout "$state/key.pem" -out "$state/cert.pem" 2>/dev/null
	local token
	token=$(openssl rand -hex 16)
	echo "$token,admin,admin,system:masters" >"$state/tokens.csv"
	cat >"$KUBECONFIG" <<-END
		{"apiVersion": "v1", "kind": "Config", "current-context": "test",
		 "clusters": [{"name": "test",
		   "cluster": {"server": "https://$host:6443", "certificate-authority": "$state/cert.pem"}}],
		 "users": [{"name": "admin", "user": {"token": "$token"}}],
		 "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin"}}]}
	END
	chmod 600 "$KUBECONFIG"
	start etcd etcd --data-dir /run/etcd
	start apiserver kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address "$host" \
		--service-cluster-ip-range 10.96.0.0/16 --authorization-mode RBAC --token-auth-file "$state/tokens.csv" \
		--tls-cert-file "$state/cert.pem" --tls-private-key-file "$state/key.pem" \
		--service-account-key-file "$state/key.pem" --service-account-signing-key-file "$state/key.pem" \
		--service-account-issuer "https://$host:6443" --kubelet-preferred-address-types InternalIP
	await apiserver kubectl get --raw /readyz
	start controllers kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 \
		--root-ca-file "$state/cert.pem" --service-account-private-key-file "$state/key.pem" \
		--flex-volume-plugin-dir /run/flex
	start scheduler kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0
	# The caches are those of kubeadm's configuration.
	cat >"$state/Corefile" <<-END
		$domain {
		  bind $host
		  kubernetes $domain {
		    kubeconfig $KUBECONFIG test
		    ttl 30
		  }
		  cache 30
		}
	END
	printf 'nameserver %s\nsearch %s\n' "$host" "$domain" >"$state/resolv.conf" # lets the test resolve Services
	start coredns coredns -conf "$state/Corefile"
}

# start_node NAME PORT
start_node() {
	local dir=$state/$1 socket=/run/$1/containerd.sock
	mkdir "$dir"
	cat >"$dir/containerd.toml" <<-END
		version = 2
		root = "$dir/containerd"
		state = "/run/$1"
		disabled_plugins = ["io.containerd.internal.v1.opt"]
		grpc.address = "$socket"
		[plugins."io.containerd.grpc.v1.cri"]
		sandbox_image = "docker.io/library/pause:test"
		restrict_oom_score_adj = true
		disable_apparmor = true
		cni = {bin_dir = "/usr/lib/cni", conf_dir = "$state/cni"}
	END
	start "containerd-$1" containerd --config "$dir/containerd.toml"
	await "containerd-$1" test -S "$socket"
	for image in $K8S_IMAGES; do
		ctr --address "$socket" --namespace k8s.io images import "$image" >/dev/null
	done
	for hierarchy in $(findmnt -rn -t cgroup,cgroup2 -o TARGET); do
		mkdir "$hierarchy/$1"
	done
	# On a busy machine, the pods get CPU time before the control plane, which would normally run elsewhere.
	echo 8192 2>/dev/null >"/sys/fs/cgroup/cpu/$1/cpu.shares" || echo 800 >"/sys/fs/cgroup/$1/cpu.weight"
	cat >"$dir/kubelet.yaml" <<-END
		apiVersion: kubelet.config.k8s.io/v1beta1
		kind: KubeletConfiguration
		containerRuntimeEndpoint: unix://$socket
		port: $2
		healthzPort: 0
		authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
		authorization: {mode: AlwaysAllow}
		clusterDomain: $domain
		clusterDNS: [$host]
		resolvConf: ""
		cgroupRoot: /$1
		podLogsDir: /var/log/pods-$1
		volumePluginDir: /run/flex
		protectKernelDefaults: true
		oomScoreAdj: 0
		failSwapOn: false
		failCgroupV1: false
		localStorageCapacityIsolation: false
		evictionHard: {memory.available: "0%"}
		imageGCHighThresholdPercent: 100
	END
	start "kubelet-$1" kubelet --config "$dir/kubelet.yaml" --kubeconfig "$KUBECONFIG" --root-dir "$dir/kubelet" \
		--hostname-override "$1" --node-ip "$host" --housekeeping-interval 1m
	await "kubelet-$1" kubectl wait --for condition=Ready "node/$1" --timeout 5s
}

start_network
start_control_plane
for i in "${!nodes[@]}"; do
	start_node "${nodes[i]}" $((10260 + i))
done
start proxy kube-proxy --kubeconfig "$KUBECONFIG" --hostname-override "${nodes[0]}" --cluster-cidr 10.88.0.0/16 \
	--oom-score-adj 0 --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
await controllers kubectl get serviceaccount default
await proxy iptables -t nat -S KUBE-SERVICES
echo "Kubernetes is up with ${#nodes[@]} nodes after $SECONDS s"

status=0
"$@" || status=$?
if [ -n "${KEEP:-}" ]; then
	echo "The cluster runs until Ctrl-C. Its logs are in $state/var/log. For a shell in it:"
	echo "  sudo nsenter --all --wd --target \$(pgrep -P \$(pgrep -P $K8S_PARENT))" \
		"env KUBECONFIG=$KUBECONFIG PATH=\"\$PATH\" bash"
	sleep infinity
fi
exit "$status"
