{{- /*
Fails at once if there are too few nodes for the pods. This template produces no objects, and does nothing under helm
template, where lookup finds no nodes. An upgrade is checked only if it asks for more than the running StatefulSet does,
so that a cluster that has lost a node can still be upgraded.
*/ -}}

{{- /* Takes a list of the root context and a node, and prints "true" if the pods tolerate the node's taints. */}}
{{- define "zeph.tolerates" -}}
{{- $tolerations := (first .).Values.tolerations -}}
{{- $all := true -}}
{{- range $taint := dig "spec" "taints" list (last .) -}}
  {{- /* A node that is still starting counts, because it will soon be ready. */ -}}
  {{- $tolerated := or (eq $taint.effect "PreferNoSchedule") (eq $taint.key "node.kubernetes.io/not-ready") -}}
  {{- range $tolerations -}}
    {{- $key := has (get . "key") (list "" $taint.key) -}}
    {{- $effect := has (get . "effect") (list "" $taint.effect) -}}
    {{- $value := or (eq (get . "operator") "Exists") (eq (get . "value") (get $taint "value")) -}}
    {{- $tolerated = or $tolerated (and $key $effect $value) -}}
  {{- end -}}
  {{- $all = and $all $tolerated -}}
{{- end -}}
{{- $all -}}
{{- end }}

{{- $override := "if nodes will be added on demand, set waitForHealth=false" }}
{{- $zoned := eq .Values.failureDomain "zone" }}
{{- $spread := ne .Values.failureDomain "pod" }}
{{- range $component := list "mon" "osd" }}
  {{- $name := printf "%s-%s" (include "zeph.name" $) $component }}
  {{- $isOSD := eq $component "osd" }}
  {{- $replicas := int (get $.Values $component).replicas }}
  {{- $selector := (include "zeph.pod" (list $ $component) | fromYaml).nodeSelector | default dict }}
  {{- $alone := and $spread (or (not $isOSD) $.Values.osd.onePerNode) }}

  {{- $set := (lookup "apps/v1" "StatefulSet" $.Release.Namespace $name) }}
  {{- $had := dig "spec" "replicas" 0 $set | int }}
  {{- $old := dig "spec" "template" "spec" dict $set }}
  {{- $wasAlone := hasKey (dig "affinity" "podAntiAffinity" dict $old) "requiredDuringSchedulingIgnoredDuringExecution" }}
  {{- $wasZoned := hasKey (dig "affinity" dict $old) "nodeAffinity" }}
  {{- $grows := and $isOSD (gt $replicas $had) }}
  {{- $moves := ne (toJson $selector) (dig "nodeSelector" dict $old | toJson) }}
  {{- $changes := or (not $set) $grows $moves (ne $alone $wasAlone) (and $zoned (not $wasZoned)) }}

  {{- /* Anti-affinity is symmetric: until the rollout has replaced them, the old OSDs keep new ones off their nodes. */}}
  {{- $repelled := and $isOSD $wasAlone }}
  {{- $need := ternary $replicas (ternary 3 0 $spread) (or $alone $repelled) }}
  {{- $nodes := list }}
  {{- if and $.Values.waitForHealth $changes $need }}
    {{- $nodes = (lookup "v1" "Node" "" "").items }}
  {{- end }}

  {{- if $nodes }}
    {{- $occupied := dict }}
    {{- range (lookup "v1" "Pod" $.Release.Namespace "").items }}
      {{- if regexMatch (printf "^%s-[0-9]+$" $name) .metadata.name }}
        {{- $_ := set $occupied (get .spec "nodeName") true }}
      {{- end }}
    {{- end }}

    {{- $usable := 0 }}
    {{- $zones := dict }}
    {{- range $node := $nodes }}
      {{- $labels := dig "metadata" "labels" dict $node }}
      {{- $zone := get $labels "topology.kubernetes.io/zone" }}
      {{- $fits := or (hasKey $occupied $node.metadata.name) (eq (include "zeph.tolerates" (list $ $node)) "true") }}
      {{- range $key, $value := $selector }}
        {{- $fits = and $fits (hasKey $labels $key) (eq (get $labels $key) $value) }}
      {{- end }}
      {{- if and $fits (or $zone (not $zoned)) }}
        {{- $usable = add1 $usable }}
        {{- $_ := set $zones $zone true }}
      {{- end }}
    {{- end }}

    {{- if and $zoned (lt (len $zones) 3) }}
      {{- fail (printf "failureDomain=zone needs 3 zones, but the usable nodes' topology.kubernetes.io/zone labels name %d; %s" (len $zones) $override) }}
    {{- end }}
    {{- if lt $usable $need }}
      {{- $fix := "" }}
      {{- if and $isOSD (ge $usable 3) $repelled }}
        {{- $fix = printf "to let OSDs share a node, first upgrade with only --set osd.onePerNode=false,osd.replicas=%d --wait, and then make your change; " (min $had $usable) }}
      {{- else if and $isOSD (ge $usable 3) }}
        {{- $fix = "to let OSDs share a node, set osd.onePerNode=false; " }}
      {{- else if not $set }}
        {{- $fix = "to let pods share a node, set failureDomain=pod; " }}
      {{- end }}
      {{- $found := printf "only %d of %d are usable, given their labels and taints" $usable (len $nodes) }}
      {{- fail (printf "the pods of %s need %d nodes, but %s: %s%s" $name $need $found $fix $override) }}
    {{- end }}
  {{- end }}
{{- end }}
