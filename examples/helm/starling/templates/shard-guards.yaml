{{- /*
Makes the API server refuse a lower number of shards, whichever tool applies the chart. Each
additional shard has an immutable ConfigMap, and the first unused number has a mutable one. Fewer
shards would change an immutable one. That fails, and kubectl and Helm then delete nothing.
*/}}
{{- if eq .Values.mode "raft" }}
{{- $shards := .Values.shards | default 1 | int }}
{{- range untilStep 1 (add1 $shards | int) 1 }}
{{- $name := printf "%s-first-remove-shard%d-and-later" $.Release.Name . }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
immutable: {{ lt . $shards }}
data:
  help: Run SHARD REMOVE for these shards. Once they have left, delete this ConfigMap and apply again.
{{- if and (eq . $shards) (lookup "v1" "ConfigMap" $.Release.Namespace $name).immutable }}
---
# `helm upgrade` deletes the guard once its other hook has drained the shards.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}
{{- end }}
{{- end }}
