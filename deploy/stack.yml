# The cluster of docker-compose.yml as a Swarm stack, for more than one host: three monitors, and an OSD on each node.
#
#   zeph-mon new-cluster --cluster deploy/zeph.yaml a=mon-a b=mon-b c=mon-c    once: create the cluster file and keys
#   docker node update --label-add zeph.mon.a=true NODE                       choose the node of each monitor: a, b, c
#   docker stack deploy -c deploy/stack.yml -c deploy/stack-auth.yml zeph
#
# stack-auth.yml distributes the keys, without which the monitors do not start. Leave it out only for a cluster that was
# created with --auth none, and then keep the networks private, because they are not encrypted.
#
# Every node needs the image: push it to your own registry and set ZEPH_IMAGE, or load dist/zeph-image.tar on each node.
# Volumes stay on their node, so daemons do not move to other nodes. A lost node is a lost OSD, whose data Zeph recovers
# from the others.
version: "3.8"

# The cluster keeps serving while a new image is rolled out. A daemon that is asked to stop keeps running until the
# cluster no longer needs it, for at most two minutes (ZEPH_STOP_WAIT). Swarm updates the three monitors at once, and
# the OSDs one by one.
x-limits: &limits
  resources: {limits: {memory: 1g}}
  restart_policy: {condition: any, delay: 2s}
  update_config: {parallelism: 1, order: stop-first, monitor: 20s, failure_action: pause}

x-mon: &mon
  image: ${ZEPH_IMAGE:-zeph:latest}
  networks: [public]
  configs: [{source: cluster, target: /cluster/zeph.yaml}]
  read_only: true
  cap_drop: [ALL]
  stop_grace_period: 150s
  healthcheck: {test: [CMD, zeph-mon, check], interval: 5s, timeout: 6s, retries: 3, start_period: 20s}

services:
  mon-a:
    <<: *mon
    command: &mon-command [zeph-mon, run, --mkfs, --listen, "control=tcp://0.0.0.0:7100", --listen, "bulk=tcp://0.0.0.0:7101", --listen, "hints=tcp://0.0.0.0:7102"]
    environment: {ZEPH_NAME: a, ZEPH_DATA: /data/mon, ZEPH_STOP_WAIT: 2m}
    volumes: ["mon-a:/data"]
    deploy: {<<: *limits, endpoint_mode: dnsrr, placement: {constraints: ["node.labels.zeph.mon.a == true"]}}
  mon-b:
    <<: *mon
    command: *mon-command
    environment: {ZEPH_NAME: b, ZEPH_DATA: /data/mon, ZEPH_STOP_WAIT: 2m}
    volumes: ["mon-b:/data"]
    deploy: {<<: *limits, endpoint_mode: dnsrr, placement: {constraints: ["node.labels.zeph.mon.b == true"]}}
  mon-c:
    <<: *mon
    command: *mon-command
    environment: {ZEPH_NAME: c, ZEPH_DATA: /data/mon, ZEPH_STOP_WAIT: 2m}
    volumes: ["mon-c:/data"]
    deploy: {<<: *limits, endpoint_mode: dnsrr, placement: {constraints: ["node.labels.zeph.mon.c == true"]}}

  osd:
    <<: *mon
    hostname: "{{.Node.Hostname}}"
    command: [zeph-osd, run, --mkfs]
    networks: [public, cluster]
    environment:
      ZEPH_DATA: /data/%h
      ZEPH_STOP_WAIT: 2m
      ZEPH_CRUSH_LOCATION: "host={{.Node.Hostname}}"
      ZEPH_PUBLIC_NETWORK: 10.77.1.0/24
      ZEPH_CLUSTER_NETWORK: 10.77.2.0/24
    volumes: ["osd:/data"]
    healthcheck: {test: [CMD, zeph-osd, check], interval: 5s, timeout: 6s, retries: 3, start_period: 20s}
    deploy: {<<: *limits, mode: global, endpoint_mode: dnsrr}

  client:
    <<: *mon
    command: [zeph, log, -f]
    healthcheck: {disable: true}
    deploy: {<<: *limits}

networks:
  public: {driver: overlay, attachable: true, ipam: {config: [{subnet: 10.77.1.0/24}]}}
  cluster: {driver: overlay, ipam: {config: [{subnet: 10.77.2.0/24}]}}

configs:
  cluster: {file: ./zeph.yaml}

volumes: {mon-a: , mon-b: , mon-c: , osd: }
