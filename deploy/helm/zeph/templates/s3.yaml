{{- if .Values.s3.enabled }}
{{- $s3 := list . "s3" }}
{{- $root := .Values.s3.existingSecret | default (print (include "zeph.name" .) "-s3-root") }}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "zeph.metadata" $s3 | nindent 2 }}
spec:
  replicas: {{ (include "zeph.backup" . | fromJson).restoring | ternary 0 (int .Values.s3.replicas) }}
  strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  selector:
    matchLabels: {{- include "zeph.selector" $s3 | nindent 6 }}
  template:
    metadata:
      labels: {{- include "zeph.labels" $s3 | nindent 8 }}
      annotations: {kubectl.kubernetes.io/default-container: s3}
    spec:
      {{- include "zeph.pod" $s3 | nindent 6 }}
      affinity: {{- include "zeph.affinity" $s3 | nindent 8 }}
      terminationGracePeriodSeconds: {{ add .Values.stopWaitSeconds 20 }}
      initContainers:
        # A gateway exits if its pool cannot serve, and the kubelet would restart it ever more slowly.
        - name: init
          {{- include "zeph.container" $s3 | nindent 10 }}
          command: [zeph-kube, await-osds, --osds=2]
          env:
            - {name: ZEPH_KEYRING, value: /cluster/zeph.client.s3.keyring}
          volumeMounts:
            - {name: s3-keys, mountPath: /cluster, readOnly: true}
      containers:
        - name: s3
          {{- include "zeph.container" $s3 | nindent 10 }}
          command: [zeph-s3, run, "--listen=:9000", --name=client.s3, --stop-wait={{ int .Values.stopWaitSeconds }}s]
          env:
            - {name: ZEPH_S3_ACCESS_KEY, valueFrom: {secretKeyRef: {name: {{ quote $root }}, key: AWS_ACCESS_KEY_ID}}}
            - {name: ZEPH_S3_SECRET_KEY, valueFrom: {secretKeyRef: {name: {{ quote $root }}, key: AWS_SECRET_ACCESS_KEY}}}
            {{- with .Values.s3.buckets }}
            - {name: ZEPH_S3_BUCKETS, value: {{ join "," . | quote }}}
            {{- end }}
            {{- range .Values.s3.env }}
            - {{ toJson . }}
            {{- end }}
          ports: [{name: http, containerPort: 9000}]
          # New connections keep arriving until every node has removed the pod from the Service.
          lifecycle: {preStop: {sleep: {seconds: 5}}}
          startupProbe: {httpGet: {path: /minio/health/live, port: http}, periodSeconds: 2, failureThreshold: 300}
          readinessProbe: {httpGet: {path: /minio/health/ready, port: http}, periodSeconds: 5, timeoutSeconds: 10}
          livenessProbe: {httpGet: {path: /minio/health/live, port: http}, periodSeconds: 30, timeoutSeconds: 10}
          volumeMounts:
            - {name: s3-keys, mountPath: /cluster, readOnly: true}
            - {name: spool, mountPath: /tmp}
      volumes:
        - {{ include "zeph.keys" $s3 }}
        - {name: spool, emptyDir: {}}
---
{{ include "zeph.service" $s3 }}
---
{{ include "zeph.budget" $s3 }}
{{- end }}
