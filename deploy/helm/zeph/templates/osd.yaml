{{- $name := include "zeph.name" . }}
{{- $osd := list . "osd" }}
{{- $readsNode := ne .Values.failureDomain "pod" }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "zeph.metadata" $osd | nindent 2 }}
  annotations: # for the next upgrade
    zeph/failure-domain: {{ .Values.failureDomain }}
    {{- if .Values.allowUnready }}
    zeph/allow-unready: {{ max (int .Values.allowUnready) (include "zeph.usedWaiver" .) | quote }}
    {{- end }}
spec:
  serviceName: {{ $name }}-osd
  replicas: {{ int .Values.osd.replicas }}
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "zeph.selector" $osd | nindent 6 }}
  template:
    metadata:
      labels: {{- include "zeph.labels" $osd | nindent 8 }}
      annotations: {kubectl.kubernetes.io/default-container: osd}
    spec:
      {{- include "zeph.pod" $osd | nindent 6 }}
      serviceAccountName: {{ $name }}-osd
      affinity: {{- include "zeph.affinity" $osd | nindent 8 }}
      terminationGracePeriodSeconds: {{ add .Values.stopWaitSeconds 15 }}
      # Only the init container gets a token for the Kubernetes API, and the key that can move and replace OSDs.
      initContainers:
        - name: init
          {{- include "zeph.container" $osd | nindent 10 }}
          command:
            - zeph-kube
            - init-osd
            - --data=/data/osd
            - --out=/options/osd.yaml
            {{- if $readsNode }}
            - --host=$(NODE)
            - --node=$(NODE)
            - --alone={{ .Values.osd.onePerNode }}
            {{- else }}
            - --host=$(POD)
            {{- end }}
          env:
            - {name: ZEPH_ID, valueFrom: {{ include "zeph.ordinal" . }}}
            - {name: ZEPH_KEYRING, value: /cluster/zeph.client.init-osd.keyring}
            - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
          volumeMounts:
            - {name: data, mountPath: /data, readOnly: true}
            - {name: options, mountPath: /options}
            - {name: init-osd-keys, mountPath: /cluster, readOnly: true}
            - {name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
      containers:
        - name: osd
          {{- include "zeph.container" $osd | nindent 10 }}
          command:
            - zeph-osd
            - run
            - --mkfs
            - --config=/options/osd.yaml
            - --public-addr=$(POD_IP)
            - --stop-wait={{ int .Values.stopWaitSeconds }}s
            {{- with .Values.osd.capacity }}
            - --capacity={{ include "zeph.number" . | float64 | int64 }}
            {{- end }}
          env:
            - {name: ZEPH_ID, valueFrom: {{ include "zeph.ordinal" . }}}
            - {name: ZEPH_DATA, value: /data/osd}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          # Recovery can take arbitrarily long, and a restart would not speed it up.
          startupProbe: {exec: {command: [zeph-kube, caught-up]}, periodSeconds: 3, timeoutSeconds: 10, failureThreshold: 1000000}
          readinessProbe: {exec: {command: [zeph-osd, check]}, periodSeconds: 10, timeoutSeconds: 10}
          livenessProbe: {exec: {command: [zeph-osd, check]}, periodSeconds: 30, timeoutSeconds: 10, failureThreshold: 4}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: options, mountPath: /options, readOnly: true}
            - {name: bootstrap-osd-keys, mountPath: /cluster, readOnly: true}
      volumes:
        - {name: options, emptyDir: {}}
        - {{ include "zeph.keys" (list . "init-osd") }}
        - {{ include "zeph.keys" (list . "bootstrap-osd") }}
        - name: account
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt}
              - downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}
  volumeClaimTemplates:
    - {{- include "zeph.claim" $osd | nindent 6 }}
---
{{ include "zeph.headless" $osd }}
---
{{ include "zeph.budget" $osd }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "zeph.metadata" $osd | nindent 2 }}
{{- if $readsNode }}
---
# A pod cannot get its node's zone from the downward API.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "zeph.globalName" . }}
  labels: {{- include "zeph.labels" $osd | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "zeph.globalName" . }}
  labels: {{- include "zeph.labels" $osd | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ include "zeph.globalName" . }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-osd, namespace: {{ .Release.Namespace | quote }}}
{{- end }}
