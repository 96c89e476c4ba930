# docs/operate/kubernetes.md explains how to install and operate the chart.

image:
  # There is no public image. Build one with "docker build" or "make image-tar", and push or load it.
  repository: zeph
  tag: latest
  pullPolicy: IfNotPresent
  # Names of Secrets with registry credentials.
  pullSecrets: []

# What separates the three replicas of an object:
#   host  different nodes; needs at least three nodes
#   zone  different zones; needs nodes in three zones, labeled topology.kubernetes.io/zone
#   pod   only different pods, so that everything fits on one node; losing that node can lose all data
failureDomain: host

# Install an admission policy that rejects a scale-down that has not been drained, such as one by kubectl scale.
scaleGuard: true

# Make helm install wait for HEALTH_OK and helm upgrade for new OSDs, and reject values that need more nodes than exist.
waitForHealth: true

# Let helm upgrade restart pods although a monitor or OSD is not ready. That can make data unavailable for a while.
# It applies to one upgrade. For another, set a higher number (true counts as 1), or set it to false in between.
allowUnready: false

# Seconds that a stopping pod keeps serving while the cluster, or a gateway's clients, still need it.
stopWaitSeconds: 60

# The user and group of all containers. To let the platform assign them, set each to null.
podSecurityContext:
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532

# For all pods. mon.nodeSelector and osd.nodeSelector add to nodeSelector.
nodeSelector: {}
tolerations: []
priorityClassName: ""

mon:
  # 1, 3 or 5. It cannot change after the first install.
  replicas: 3
  storage:
    size: 2Gi
    # Empty selects the default storage class.
    className: ""
  resources:
    requests: {cpu: 50m, memory: 128Mi}
    limits: {cpu: "2", memory: 512Mi}
  nodeSelector: {}

osd:
  # At least 3. Lowering it drains the OSDs with the highest numbers, and then deletes their volume claims.
  replicas: 3
  # Run at most one OSD on each node. If false, OSDs only prefer separate nodes. Ignored if failureDomain is pod.
  onePerNode: true
  storage:
    size: 10Gi
    className: ""
  # The space that each OSD may use, such as 8Gi. Empty means the volume's free space. Set it if volumes are directories
  # on a shared disk, as with kind, minikube and k3s.
  capacity: ""
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {cpu: "4", memory: 1Gi}
  nodeSelector: {}

s3:
  enabled: true
  replicas: 2
  # Buckets to create.
  buckets: []
  # A Secret with the root user's AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Empty selects generated credentials.
  existingSecret: ""
  # More settings, as container environment variables: [{name: ZEPH_S3_REGION, value: eu-west-1}]
  env: []
  service:
    type: ClusterIP
    port: 9000
    annotations: {}
  resources:
    requests: {cpu: 50m, memory: 128Mi}
    limits: {cpu: "4", memory: 512Mi}

# The read-only web UI, which also serves the metrics. It shows no objects, and asks for no login.
web:
  enabled: true
  # More host names to accept, such as the name of an Ingress.
  hosts: []
  service:
    type: ClusterIP
    port: 9283
    annotations: {}
  resources:
    requests: {cpu: 10m, memory: 64Mi}
    limits: {cpu: "1", memory: 256Mi}

# A pod with the administrator's key, for kubectl exec.
toolbox:
  # Also applies to the hooks and the backups.
  resources:
    requests: {cpu: 10m, memory: 32Mi}
    limits: {cpu: "2", memory: 512Mi}

# A CronJob that runs zeph backup create, and a pod with the same volume at /backup, for kubectl exec.
backup:
  enabled: false
  # In cron's syntax, and in UTC.
  schedule: "0 2 * * *"
  # The number of generations to keep. The volume needs room for one more.
  keep: 7
  # Kubernetes stops a backup that takes longer, because one that hangs would block all later ones.
  activeDeadlineSeconds: 86400
  # More arguments of zeph backup create, such as [--exclude=scratch].
  args: []
  # A volume claim of your own, preferably on storage that outlives the Kubernetes cluster. Empty creates one, which
  # helm uninstall keeps.
  existingClaim: ""
  storage:
    size: 100Gi
    className: ""
  # Adds to nodeSelector.
  nodeSelector: {}
  # Stop the gateways and suspend the CronJob, so that a backup can be restored into this cluster.
  restoring: false

# A ServiceMonitor and a PrometheusRule with Zeph's alerts. They need the Prometheus Operator.
prometheus:
  enabled: false
  # The labels by which your Prometheus selects them, such as {release: kube-prometheus-stack}.
  labels: {}
