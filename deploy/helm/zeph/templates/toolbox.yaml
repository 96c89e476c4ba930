{{- $toolbox := list . "toolbox" }}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "zeph.metadata" $toolbox | nindent 2 }}
spec:
  selector:
    matchLabels: {{- include "zeph.selector" $toolbox | nindent 6 }}
  template:
    metadata:
      labels: {{- include "zeph.labels" $toolbox | nindent 8 }}
    spec:
      {{- include "zeph.pod" $toolbox | nindent 6 }}
      containers:
        - name: toolbox
          {{- include "zeph.container" $toolbox | nindent 10 }}
          command: [zeph-kube, idle]
          volumeMounts:
            - {name: admin-keys, mountPath: /cluster, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {{ include "zeph.keys" (list . "admin") }}
        - {name: tmp, emptyDir: {}}
