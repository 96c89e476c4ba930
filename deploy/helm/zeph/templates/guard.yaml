{{- if .Values.scaleGuard }}
{{- $name := include "zeph.name" . }}
# kubectl scale, kubectl edit and helm --no-hooks bypass the hook that drains OSDs, so the API server rejects them.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ include "zeph.globalName" . }}
  labels: {{- include "zeph.labels" (list . "guard") | nindent 4 }}
spec:
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ .Release.Namespace | quote }}}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: [{{ $name }}-mon, {{ $name }}-osd]
  variables:
    # A Scale object omits the field if it is 0.
    - {name: before, expression: "has(oldObject.spec.replicas) ? oldObject.spec.replicas : 0"}
    - {name: after, expression: "has(object.spec.replicas) ? object.spec.replicas : 0"}
  validations:
    - expression: >-
        request.name != '{{ $name }}-osd' || variables.after >= variables.before ||
        request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:{{ $name }}-prepare'
      message: >-
        OSDs must be drained before they are removed, so scale down with:
        helm upgrade {{ .Release.Name }} CHART -n {{ .Release.Namespace }} --reuse-values --set osd.replicas=N
    - expression: >-
        request.name != '{{ $name }}-mon' || variables.after == variables.before ||
        variables.after == {{ int .Values.mon.replicas }}
      message: the number of monitors cannot change
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ include "zeph.globalName" . }}
  labels: {{- include "zeph.labels" (list . "guard") | nindent 4 }}
spec:
  policyName: {{ include "zeph.globalName" . }}
  validationActions: [Deny]
{{- end }}
