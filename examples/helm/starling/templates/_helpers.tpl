{{/* Renders the named template once for each shard, whose number it gets as `.shard`. */}}
{{- define "starling.eachShard" -}}
{{- $root := last . }}
{{- range $root.Values.shards | default 1 | int | until }}
---
{{- include (first $) (dict "shard" . "Values" $root.Values "Release" $root.Release "Capabilities" $root.Capabilities) }}
{{- end }}
{{- end }}

{{/* Shard 0 has the names and labels of a plain group, so that a group can become a cluster. */}}
{{- define "starling.name" -}}
{{ .Release.Name }}{{ with .shard }}-shard{{ . }}{{ end }}
{{- end }}

{{/* The selector of shard 0 cannot change, and must not match the pods of other shards. */}}
{{- define "starling.labels" -}}
app.kubernetes.io/name: starling{{ if .shard }}-shard{{ end }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- with .shard }}
starling/shard: {{ quote . }}
{{- end }}
{{- end }}

{{/* Tools that only render the chart skip the hook that drains a shard, so they must not prune it. */}}
{{- define "starling.unpruned" -}}
{{- if .shard }}
  annotations:
    argocd.argoproj.io/sync-options: Prune=false
    kustomize.toolkit.fluxcd.io/prune: disabled
{{- end }}
{{- end }}

{{- define "starling.replicas" -}}
{{- eq .Values.mode "raft" | ternary (int .Values.members) 1 }}
{{- end }}

{{/* Follows a pod's name. With the namespace, clients in other namespaces can resolve it too. */}}
{{- define "starling.domain" -}}
{{ include "starling.name" . }}-members.{{ .Release.Namespace }}.svc
{{- end }}

{{/* A directive's argument. YAML reads `yes` as a boolean, and every number as a float. */}}
{{- define "starling.argument" -}}
{{- if kindIs "bool" . }}{{ ternary "yes" "no" . | quote }}
{{- else if and (kindIs "float64" .) (eq (floor .) .) }}{{ int64 . | quote }}
{{- else }}{{ quote . }}
{{- end }}
{{- end }}

{{/* What the pods of the servers and of the hooks have in common. */}}
{{- define "starling.pod" -}}
{{- $context := dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- if not (.Capabilities.APIVersions.Has "security.openshift.io/v1") }}
{{- $_ := merge $context (dict "runAsUser" 999 "runAsGroup" 999 "fsGroup" 999) }}
{{- end }}
{{- $_ := set $context "fsGroupChangePolicy" "OnRootMismatch" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{ .Values.podSecurityContext | default $context | toJson }}
{{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $key }}
{{ $key }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- $volumes := .Values.extraVolumes | default list }}
{{- with .Values.tlsSecret }}
{{- $volumes = append $volumes (dict "name" "tls" "secret" (dict "secretName" .)) }}
{{- end }}
volumes: {{ toJson $volumes }}
{{- end }}

{{- define "starling.container" -}}
{{- $secret := required "passwordSecret is required" .Values.passwordSecret }}
{{- $context := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) -}}
image: {{ required "image is required" .Values.image | quote }}
{{- with .Values.imagePullPolicy }}
imagePullPolicy: {{ . }}
{{- end }}
securityContext: {{ .Values.containerSecurityContext | default $context | toJson }}
env:
  - name: REDISCLI_AUTH
    valueFrom: { secretKeyRef: { name: {{ quote $secret }}, key: password } }
  {{- range $i, $user := .Values.users | default dict | keys | sortAlpha }}
  - name: PASSWORD_{{ $i }}
    valueFrom: { secretKeyRef: { name: {{ quote $secret }}, key: {{ quote $user }} } }
  {{- end }}
  {{- range .Values.extraEnv }}
  - {{ toJson . }}
  {{- end }}
{{- end }}
