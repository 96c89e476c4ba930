{{- if .Values.prometheus.enabled }}
{{- $metadata := include "zeph.metadata" (list . "web") | fromYaml }}
{{- $_ := merge $metadata.labels (.Values.prometheus.labels | default dict) }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {{- toYaml $metadata | nindent 2 }}
spec:
  jobLabel: app.kubernetes.io/name # the alerts expect job="zeph"
  selector:
    matchLabels: {{- include "zeph.selector" (list . "web") | nindent 6 }}
  endpoints: [{port: http, interval: 15s}]
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- toYaml $metadata | nindent 2 }}
spec: {{- .Files.Get "rules.yml" | fromYaml | toYaml | nindent 2 }}
{{- end }}
