about: Replays a trace on measured hardware.
cluster: {osds: 3, hosts: 3, pg_num: 4}
hardware: hardware.yaml
workload: {trace: requests.csv}
seconds: 2
