{{- if .Values.web.enabled }}
{{- $web := list . "web" }}
{{- $service := printf "%s-web" (include "zeph.name" .) }}
{{- $long := printf "%s.%s.svc" $service .Release.Namespace }}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "zeph.metadata" $web | nindent 2 }}
spec:
  selector:
    matchLabels: {{- include "zeph.selector" $web | nindent 6 }}
  template:
    metadata:
      labels: {{- include "zeph.labels" $web | nindent 8 }}
    spec:
      {{- include "zeph.pod" $web | nindent 6 }}
      containers:
        - name: web
          {{- include "zeph.container" $web | nindent 10 }}
          command:
            - zeph
            - serve
            - --listen=:9283
            - --name=client.web
            {{- range concat (list $service $long (print $long ".cluster.local")) (.Values.web.hosts | default list) }}
            - --allow-host={{ . }}
            {{- end }}
          ports: [{name: http, containerPort: 9283}]
          # Not /readyz: Prometheus and people need this pod most when the monitors are down.
          readinessProbe: {httpGet: {path: /livez, port: http}, periodSeconds: 5, timeoutSeconds: 10}
          livenessProbe: {httpGet: {path: /livez, port: http}, periodSeconds: 30, timeoutSeconds: 10}
          volumeMounts:
            - {name: web-keys, mountPath: /cluster, readOnly: true}
      volumes:
        - {{ include "zeph.keys" $web }}
---
{{ include "zeph.service" $web }}
{{- end }}
