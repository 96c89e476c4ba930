{{- /* Checks of the values that a JSON schema cannot express. This template produces no objects. */ -}}

{{- if and (hasKey .Values "enabled") (not .Values.enabled) }}
{{- fail "enabled=false works only as the condition of a parent chart's dependency, such as condition: zeph.enabled" }}
{{- end }}

{{- range .Values.s3.buckets }}
{{- if regexMatch `^([0-9]{1,3}\.){3}[0-9]{1,3}$` . }}
{{- fail (printf "s3.buckets has %s, but a bucket name must not look like an IP address" .) }}
{{- end }}
{{- end }}

{{- if and .Values.prometheus.enabled (not .Values.web.enabled) }}
{{- fail "prometheus.enabled needs web.enabled, because the web UI's pod serves the metrics" }}
{{- end }}

{{- if and (eq .Values.failureDomain "zone") (eq (int .Values.mon.replicas) 1) }}
{{- fail "failureDomain=zone needs mon.replicas=3 or 5, because a single monitor does not survive the loss of its zone" }}
{{- end }}

{{- range $component := list "mon" "osd" "s3" "web" "toolbox" }}
{{- $resources := (get $.Values $component).resources }}
{{- range $name, $limit := $resources.limits }}
{{- $request := get ($resources.requests | default dict) $name | default 0 }}
{{- if gt (include "zeph.number" $request | float64) (include "zeph.number" $limit | float64) }}
{{- fail (printf "%s.resources: the %s request %v exceeds the limit %v" $component $name $request $limit) }}
{{- end }}
{{- if and (eq $name "memory") (lt (include "zeph.number" $limit | float64) 128e6) }}
{{- fail (printf "%s.resources.limits.memory is %v, but must be at least 128Mi" $component $limit) }}
{{- end }}
{{- end }}
{{- end }}

{{- range $component := list "mon" "osd" }}
{{- $size := (get $.Values $component).storage.size }}
{{- if lt (include "zeph.number" $size | float64) 1e9 }}
{{- fail (printf "%s.storage.size is %s, but must be at least 1Gi" $component $size) }}
{{- end }}
{{- end }}

{{- with .Values.osd.capacity }}
{{- $capacity := include "zeph.number" . | float64 }}
{{- if or (lt $capacity 256e6) (gt (addf $capacity 268435456) (include "zeph.number" $.Values.osd.storage.size | float64)) }}
{{- fail (printf "osd.capacity is %s, but must be at least 256Mi, and leave 256Mi of osd.storage.size for the journal" .) }}
{{- end }}
{{- end }}

{{- range .Values.s3.env }}
{{- if regexMatch "^ZEPH_(CLUSTER|KEYRING|S3_(ACCESS_KEY|SECRET_KEY|BUCKETS|LISTEN|NAME|POOL|STOP_WAIT|CLUSTER|KEYRING|TLS_.*))(_FILE)?$" .name }}
{{- fail (printf "s3.env cannot set %s, because the chart controls that setting" .name) }}
{{- end }}
{{- end }}

{{- $backup := include "zeph.backup" . | fromJson }}
{{- if and $backup.restoring (not $backup.enabled) }}
{{- fail "backup.restoring needs backup.enabled, which mounts the volume with the backups" }}
{{- end }}
{{- range $backup.args }}
{{- if regexMatch "^--?keep(=|$)" (toString .) }}
{{- fail "backup.args cannot have --keep, because the chart passes that flag; set backup.keep instead" }}
{{- end }}
{{- end }}
