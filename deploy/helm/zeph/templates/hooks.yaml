{{- define "zeph.hook" -}}
helm.sh/hook: {{ .events }}
helm.sh/hook-weight: {{ .weight | default 0 | quote }}
helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
helm.sh/hook-output-log-policy: hook-failed
{{- end }}

{{- $name := include "zeph.name" . }}
{{- $prepare := list . "prepare" }}
{{- $before := "pre-install,pre-upgrade,pre-rollback" }}
# This account and its permissions exist only while the hook runs.
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "zeph.metadata" $prepare | nindent 2 }}
  annotations: {{- include "zeph.hook" (dict "events" $before "weight" -2) | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "zeph.metadata" $prepare | nindent 2 }}
  annotations: {{- include "zeph.hook" (dict "events" $before "weight" -2) | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [secrets], verbs: [create]} # RBAC cannot restrict this verb by name
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get]
    resourceNames:
      {{- range list "mon" "admin" "bootstrap-osd" "init-osd" "s3" "s3-root" "web" }}
      - {{ $name }}-{{ . }}
      {{- end }}
  - {apiGroups: [""], resources: [secrets], verbs: [patch], resourceNames: [{{ $name }}-mon]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list, patch, delete]}
  - {apiGroups: [""], resources: [pods], verbs: [list]}
  - {apiGroups: [apps], resources: [statefulsets], verbs: [get], resourceNames: [{{ $name }}-mon, {{ $name }}-osd]}
  - {apiGroups: [apps], resources: [statefulsets/scale], verbs: [patch], resourceNames: [{{ $name }}-osd]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "zeph.metadata" $prepare | nindent 2 }}
  annotations: {{- include "zeph.hook" (dict "events" $before "weight" -1) | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-prepare}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-prepare, namespace: {{ .Release.Namespace | quote }}}
{{- $waived := include "zeph.waived" . }}
{{- if not $waived }}
---
{{- $check := list . "check" }}
# A rollback skips this check, because it is the way out of an upgrade whose pods do not start.
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "zeph.metadata" $check | nindent 2 }}
  annotations: {{- include "zeph.hook" (dict "events" "pre-upgrade") | nindent 4 }}
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels: {{- include "zeph.labels" $check | nindent 8 }}
    spec:
      {{- include "zeph.pod" $check | nindent 6 }}
      serviceAccountName: {{ $name }}-prepare
      restartPolicy: Never
      containers:
        - name: check
          {{- include "zeph.container" (list . "toolbox") | nindent 10 }}
          command: [zeph-kube, all-ready, --prefix={{ $name }}, --osds={{ int .Values.osd.replicas }}]
          {{- with include "zeph.usedWaiver" . | int }}
          env: [{name: ZEPH_WAIVER, value: {{ add1 . | quote }}}]
          {{- end }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "zeph.metadata" $prepare | nindent 2 }}
  annotations: {{- include "zeph.hook" (dict "events" $before "weight" 1) | nindent 4 }}
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels: {{- include "zeph.labels" $prepare | nindent 8 }}
    spec:
      {{- include "zeph.pod" $prepare | nindent 6 }}
      serviceAccountName: {{ $name }}-prepare
      restartPolicy: Never
      containers:
        - name: prepare
          {{- include "zeph.container" (list . "toolbox") | nindent 10 }}
          command:
            - zeph-kube
            - prepare
            - --prefix={{ $name }}
            - --mons={{ int .Values.mon.replicas }}
            - --osds={{ int .Values.osd.replicas }}
            - --zones={{ eq .Values.failureDomain "zone" }}
          env: [{name: ZEPH_HELM_RELEASE, value: {{ quote .Release.Name }}}]
---
{{- $finish := list . "finish" }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "zeph.metadata" $finish | nindent 2 }}
  annotations: {{- include "zeph.hook" (dict "events" "post-install,post-upgrade,post-rollback") | nindent 4 }}
spec:
  backoffLimit: 2
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels: {{- include "zeph.labels" $finish | nindent 8 }}
    spec:
      {{- include "zeph.pod" $finish | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: finish
          {{- include "zeph.container" (list . "toolbox") | nindent 10 }}
          command:
            - zeph-kube
            - finish
            - --osds={{ int .Values.osd.replicas }}
            - --zones={{ eq .Values.failureDomain "zone" }}
            - --healthy={{ and .Release.IsInstall .Values.waitForHealth }}
            {{- if and .Values.s3.enabled (not (include "zeph.backup" . | fromJson).restoring) }}
            - --pool=s3
            {{- end }}
          {{- if and .Values.waitForHealth (not $waived) }}
          env: [{name: ZEPH_JOINED, value: "true"}]
          {{- end }}
          volumeMounts:
            - {name: admin-keys, mountPath: /cluster, readOnly: true}
      volumes:
        - {{ include "zeph.keys" (list . "admin") }}
