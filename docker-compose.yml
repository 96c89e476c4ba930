# Three monitors and six OSDs on three hosts in two racks, each in a container with its own addresses.
#
#   scripts/up.sh                                   start the cluster with the web UI and the relay, and write zeph.yaml
#   docker compose up -d --build                    start only the cluster; its data outlives the containers
#   docker compose --profile demo up -d --build     the same, with the web UI on port 9283 and the relay
#   docker compose exec client zeph status          print its state
#   docker compose exec client zeph chaos cut h1    partition a host for ten minutes, or until zeph chaos heal
#   docker compose --profile h4 up -d               add the spare host h4; the README shows how it leaves again
#   echo ZEPH_EXTRA=2 >>.env; docker compose up -d  add two OSDs, which join without a command
#   docker compose --profile relay up -d            also start a relay on port 7180, for clients on the host
#   docker compose --profile metrics up -d          also start the web UI and Prometheus on port 9090
#   docker compose --profile s3 up -d               also start the S3 gateway on port 9000
#   docker compose down -v                          remove everything, data included; repeat any --profile
#
# With Compose 1.29, the command is docker-compose. If others use the same Docker engine, start with scripts/up.sh,
# which keeps your cluster apart from theirs.
#
# The cluster requires keys, which the daemons and the "client" service have; the README shows how the host gets one.
# A cluster that is created with ZEPH_AUTH=none docker compose up -d --build also admits clients without a key.
#
# If no image can be pulled: run make image-binaries, and put ZEPH_BUILD_TARGET=local in front of the command.

x-service: &service
  read_only: true
  restart: unless-stopped
  init: false
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 512m
  pids_limit: 256
  stop_grace_period: 10s
  logging: {driver: json-file, options: {max-size: 10m, max-file: "3"}}

x-zeph: &zeph
  <<: *service
  image: zeph:${ZEPH_VERSION:-latest}${ZEPH_TAG_SUFFIX:-}
  pull_policy: never # the setup service builds it

x-mon: &mon
  <<: *zeph
  networks: [public]
  depends_on: {setup: {condition: service_completed_successfully}}
  # Frequent checks would cost more CPU than the idle cluster. Compose 1.29 has no start_interval.
  healthcheck: {test: [CMD, zeph-mon, check], interval: 30s, timeout: 6s, retries: 3, start_period: 10s}

x-osd: &osd
  <<: *zeph
  command: [zeph-osd, run, --mkfs]
  networks: [public, cluster]
  depends_on: # also sets the stop order: OSDs first, while monitors are still there to mark them down
    setup: {condition: service_completed_successfully}
    mon-a: {condition: service_started}
    mon-b: {condition: service_started}
    mon-c: {condition: service_started}
  healthcheck: {test: [CMD, zeph-osd, check], interval: 30s, timeout: 6s, retries: 3, start_period: 10s}

x-env: &env
  ZEPH_MESSENGER: ${ZEPH_MESSENGER:-zmq}
  ZEPH_SEND_BUFFER: ${ZEPH_SEND_BUFFER:-auto}
  ZEPH_RECEIVE_BUFFER: ${ZEPH_RECEIVE_BUFFER:-auto}
  ZEPH_FAULTS_DIR: /faults # gives daemons the gate, with which zeph chaos partitions and delays them

x-mon-env: &mon-env
  <<: *env
  ZEPH_DATA: /data/mon
  ZEPH_KEYRING: /keys
  ZEPH_DEPLOYMENT: compose
  ZEPH_ELECTION_TIMEOUT: ${ZEPH_ELECTION_TIMEOUT:-500ms}

x-osd-env: &osd-env
  <<: *env
  ZEPH_DATA: /data/osd
  ZEPH_PUBLIC_NETWORK: ${ZEPH_PUBLIC_NETWORK:-10.77.1.0/24}
  ZEPH_CLUSTER_NETWORK: ${ZEPH_CLUSTER_NETWORK:-10.77.2.0/24}
  ZEPH_CAPACITY: ${ZEPH_CAPACITY:-4G}

services:
  # Writes the cluster file once, with the fsid and the monitor addresses, and generates the keys. The "cluster" volume
  # holds what every container may know. The "keys" volume holds the keys of the monitors and of client.admin, and no
  # OSD mounts it. The "faults" volume holds the injected network faults, and only services with the administrator's key
  # can write to it. It is mounted here to inherit the owner of the image's /data.
  setup:
    <<: *zeph
    build:
      context: .
      target: ${ZEPH_BUILD_TARGET:-image}
      args:
        TARGET: ${ZEPH_BUILD_TARGET:-image}
        VERSION: ${ZEPH_VERSION:-unknown}
        REVISION: ${ZEPH_REVISION:-unknown}
    command: [zeph-mon, new-cluster, --keep, --keys, --cluster, /cluster/zeph.yaml, a=mon-a, b=mon-b, c=mon-c]
    environment: {ZEPH_AUTH: "${ZEPH_AUTH:-cephx}", ZEPH_KEYRING: /keys}
    restart: "no"
    network_mode: none
    volumes: ["cluster:/cluster", "keys:/keys", "faults:/data"]

  # A monitor's hostname keeps its address resolvable after docker network disconnect, which drops its DNS alias.
  mon-a:
    <<: *mon
    hostname: mon-a
    command: [zeph-mon, run, --mkfs, --name, a]
    environment: *mon-env
    volumes: ["cluster:/cluster:ro", "faults:/faults:ro", "keys:/keys:ro", "mon-a:/data"]
  mon-b:
    <<: *mon
    hostname: mon-b
    command: [zeph-mon, run, --mkfs, --name, b]
    environment: *mon-env
    volumes: ["cluster:/cluster:ro", "faults:/faults:ro", "keys:/keys:ro", "mon-b:/data"]
  mon-c:
    <<: *mon
    hostname: mon-c
    command: [zeph-mon, run, --mkfs, --name, c]
    environment: *mon-env
    volumes: ["cluster:/cluster:ro", "faults:/faults:ro", "keys:/keys:ro", "mon-c:/data"]

  # Health advice derives the name of an OSD's service from its host and id.
  h1-osd-0:
    <<: *osd
    environment: {<<: *osd-env, ZEPH_ID: 0, ZEPH_CRUSH_LOCATION: host=h1 rack=r1}
    volumes: ["cluster:/cluster:ro", "faults:/faults:ro", "osd-0:/data"]
  h1-osd-1:
    <<: *osd
    environment: {<<: *osd-env, ZEPH_ID: 1, ZEPH_CRUSH_LOCATION: host=h1 rack=r1}
    volumes: ["cluster:/cluster:ro", "faults:/faults:ro", "osd-1:/data"]
  h2-osd-2:
    <<: *osd
    environment: {<<: *osd-env, ZEPH_ID: 2, ZEPH_CRUSH_LOCATION: host=h2 rack=r2}
    volumes: ["cluster:/cluster:ro", "faults:/faults:ro", "osd-2:/data"]
  h2-osd-3:
    <<: *osd
    environment: {<<: *osd-env, ZEPH_ID: 3, ZEPH_CRUSH_LOCATION: host=h2 rack=r2}
    volumes: ["cluster:/cluster:ro", "faults:/faults:ro", "osd-3:/data"]
  h3-osd-4:
    <<: *osd
    environment: {<<: *osd-env, ZEPH_ID: 4, ZEPH_CRUSH_LOCATION: host=h3 rack=r1}
    volumes: ["cluster:/cluster:ro", "faults:/faults:ro", "osd-4:/data"]
  h3-osd-5:
    <<: *osd
    environment: {<<: *osd-env, ZEPH_ID: 5, ZEPH_CRUSH_LOCATION: host=h3 rack=r1}
    volumes: ["cluster:/cluster:ro", "faults:/faults:ro", "osd-5:/data"]

  # The spare host. Commands without its profile neither start nor remove it. Its ids leave room for ZEPH_EXTRA.
  h4-osd-40:
    <<: *osd
    profiles: [h4]
    environment: {<<: *osd-env, ZEPH_ID: 40, ZEPH_CRUSH_LOCATION: host=h4 rack=r2}
    volumes: ["cluster:/cluster:ro", "faults:/faults:ro", "osd-40:/data"]
  h4-osd-41:
    <<: *osd
    profiles: [h4]
    environment: {<<: *osd-env, ZEPH_ID: 41, ZEPH_CRUSH_LOCATION: host=h4 rack=r2}
    volumes: ["cluster:/cluster:ro", "faults:/faults:ro", "osd-41:/data"]

  # ZEPH_EXTRA is the number of these OSDs. Keep it in the file .env: an "up" without it removes them all at once, and
  # so does one after --scale osd-extra=N. docs/operate/compose.md explains how to remove one. Each counts as a separate
  # host, asks the monitors for an id, and has a data directory named after the container: /data/HOSTNAME. A new
  # container takes over the directory of a container that no longer exists, unless its OSD was purged.
  osd-extra:
    <<: *osd
    command: [zeph-osd, run, --mkfs, --adopt]
    scale: ${ZEPH_EXTRA:-0}
    environment: {<<: *osd-env, ZEPH_DATA: /data/%h, ZEPH_MIN_ID: 6} # ids 0 to 5 belong to the services above
    volumes: ["cluster:/cluster:ro", "faults:/faults:ro", "osd-extra:/data"]

  # Prints the cluster log, for docker compose logs client. Run commands here with docker compose exec client zeph …
  client:
    <<: *zeph
    command: [zeph, log, -f]
    networks: [public]
    depends_on: {mon-a: {condition: service_started}}
    environment: {<<: *env, ZEPH_KEYRING: /keys}
    volumes: ["cluster:/cluster:ro", "faults:/faults", "keys:/keys:ro", "tmp:/tmp"] # a tmpfs would count against mem_limit

  # Lets clients on the host reach all daemons through one port. The daemons check their keys.
  relay:
    <<: *zeph
    profiles: [relay, demo]
    command: [zeph, relay, --listen, "0.0.0.0:7180"]
    networks: [public]
    ports: ["127.0.0.1:${ZEPH_RELAY_PORT:-7180}:7180"]
    depends_on: {mon-a: {condition: service_started}}
    environment: {<<: *env, ZEPH_KEYRING: /keys, ZEPH_RELAY_ADDRESS: "127.0.0.1:${ZEPH_RELAY_PORT:-7180}"}
    volumes: ["cluster:/cluster:ro", "faults:/faults", "keys:/keys:ro"]

  # The web UI, the course that it links to, and the metrics endpoint. Its buttons need the owner's link:
  #   docker compose exec serve zeph serve link
  serve:
    <<: *zeph
    profiles: [metrics, demo]
    command: [zeph, serve, --listen, "0.0.0.0:9283"]
    networks: [public]
    ports: ["127.0.0.1:${ZEPH_PAGE_PORT:-9283}:9283"]
    depends_on: {mon-a: {condition: service_started}}
    environment:
      <<: *env
      ZEPH_KEYRING: /keys
      ZEPH_COURSE: "${ZEPH_COURSE:-true}"
      ZEPH_DEPLOYMENT: compose
      ZEPH_PAGE_PORT: "${ZEPH_PAGE_PORT:-9283}"
    volumes: ["cluster:/cluster:ro", "faults:/faults", "keys:/keys:ro", "tmp:/tmp"]

  # The S3 gateway. It has no access key until you create one, or set the first two variables below in .env:
  #   docker compose exec s3 zeph-s3 key add client.admin
  #   AWS_ACCESS_KEY_ID=KEY AWS_SECRET_ACCESS_KEY=SECRET aws --endpoint-url http://127.0.0.1:9000 s3 ls
  s3:
    <<: *zeph
    profiles: [s3]
    command: [zeph-s3, run, --listen, ":9000"]
    networks: [public]
    ports: ["127.0.0.1:${ZEPH_S3_PORT:-9000}:9000"]
    depends_on: {mon-a: {condition: service_started}}
    healthcheck: {test: [CMD, zeph-s3, check], interval: 30s, timeout: 6s, retries: 3, start_period: 10s}
    environment:
      <<: *env
      ZEPH_KEYRING: /keys
      ZEPH_S3_ACCESS_KEY: "${ZEPH_S3_ACCESS_KEY:-}"
      ZEPH_S3_SECRET_KEY: "${ZEPH_S3_SECRET_KEY:-}"
      ZEPH_S3_BUCKETS: "${ZEPH_S3_BUCKETS:-}"
      ZEPH_S3_ACLS: "${ZEPH_S3_ACLS:-false}"
      ZEPH_S3_KMS_KEY: "${ZEPH_S3_KMS_KEY:-}"
      ZEPH_S3_MASTER_KEY: "${ZEPH_S3_MASTER_KEY:-}"
    volumes: ["cluster:/cluster:ro", "keys:/keys:ro", "tmp:/tmp"] # uploads are spooled there

  # Keeps its data until the container is removed. After a change in deploy/prometheus, start it with --build.
  prometheus:
    <<: *service
    profiles: [metrics]
    build: {context: deploy/prometheus, args: {IMAGE: "${ZEPH_PROMETHEUS_IMAGE:-prom/prometheus:v3.13.2}"}}
    networks: [public]
    ports: ["127.0.0.1:${ZEPH_PROMETHEUS_PORT:-9090}:9090"]
    volumes: ["/prometheus"]

networks:
  public: {ipam: {config: [{subnet: "${ZEPH_PUBLIC_NETWORK:-10.77.1.0/24}"}]}}
  cluster: {internal: true, ipam: {config: [{subnet: "${ZEPH_CLUSTER_NETWORK:-10.77.2.0/24}"}]}}

volumes: {cluster: , faults: , keys: , mon-a: , mon-b: , mon-c: , osd-0: , osd-1: , osd-2: , osd-3: , osd-4: , osd-5: , osd-40: , osd-41: , osd-extra: , tmp: }
