{{- $name := include "zeph.name" . }}
{{- $mon := list . "mon" }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "zeph.metadata" $mon | nindent 2 }}
spec:
  serviceName: {{ $name }}-mon
  replicas: {{ int .Values.mon.replicas }}
  podManagementPolicy: Parallel
  minReadySeconds: 3
  selector:
    matchLabels: {{- include "zeph.selector" $mon | nindent 6 }}
  template:
    metadata:
      labels: {{- include "zeph.labels" $mon | nindent 8 }}
    spec:
      {{- include "zeph.pod" $mon | nindent 6 }}
      affinity: {{- include "zeph.affinity" $mon | nindent 8 }}
      terminationGracePeriodSeconds: {{ add .Values.stopWaitSeconds 15 }}
      containers:
        - name: mon
          {{- include "zeph.container" $mon | nindent 10 }}
          command:
            - zeph-mon
            - run
            - --mkfs
            - --listen=control=tcp://*:7100
            - --listen=bulk=tcp://*:7101
            - --listen=hints=tcp://*:7102
            - --listen=reports=tcp://*:7103
            {{- if gt (int .Values.mon.replicas) 1 }}
            - --stop-wait={{ int .Values.stopWaitSeconds }}s
            {{- end }}
          env:
            - {name: ZEPH_NAME, valueFrom: {{ include "zeph.ordinal" . }}}
            - {name: ZEPH_DATA, value: /data/mon}
            - {name: ZEPH_DEPLOYMENT, value: kubernetes}
          ports:
            - {name: control, containerPort: 7100}
            - {name: bulk, containerPort: 7101}
            - {name: hints, containerPort: 7102}
            - {name: reports, containerPort: 7103}
          startupProbe: {exec: {command: [zeph-mon, check]}, periodSeconds: 2, timeoutSeconds: 10, failureThreshold: 900}
          # Only readiness needs a quorum, because a restart does not help a monitor that has none.
          readinessProbe: {exec: {command: [zeph-kube, in-quorum]}, periodSeconds: 5, timeoutSeconds: 10}
          livenessProbe: {exec: {command: [zeph-mon, check]}, periodSeconds: 30, timeoutSeconds: 10, failureThreshold: 4}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: mon-keys, mountPath: /cluster, readOnly: true}
      volumes:
        - {{ include "zeph.keys" $mon }}
  volumeClaimTemplates:
    - {{- include "zeph.claim" $mon | nindent 6 }}
---
{{ include "zeph.headless" $mon }}
---
{{ include "zeph.budget" $mon }}
{{- range until (int .Values.mon.replicas) }}
---
# Each monitor has its own Service, so that its name resolves to the same address when its pod is replaced. DNS caches
# would serve the old address of a pod for up to a minute.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-mon-{{ . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "zeph.labels" $mon | nindent 4 }}
spec:
  publishNotReadyAddresses: true # a monitor needs its peers while it starts and stops
  selector:
    statefulset.kubernetes.io/pod-name: {{ $name }}-mon-{{ . }}
  ports:
    - {name: control, port: 7100}
    - {name: bulk, port: 7101}
    - {name: hints, port: 7102}
    - {name: reports, port: 7103}
{{- end }}
