{{- include "starling.eachShard" (list "starling.statefulSet" .) }}
{{- define "starling.statefulSet" }}
{{- $name := include "starling.name" . }}
{{- $replicas := include "starling.replicas" . | int }}
{{- $account := .Values.serviceAccount | default dict }}
{{- $labels := include "starling.labels" . | fromYaml }}
{{- $apart := dict "topologyKey" .Values.topologyKey "labelSelector" (dict "matchLabels" $labels) }}
{{- $affinity := .Values.affinity | default dict | deepCopy }}
{{- if not (hasKey $affinity "podAntiAffinity") }}
{{- $_ := set $affinity "podAntiAffinity" (dict "requiredDuringSchedulingIgnoredDuringExecution" (list $apart)) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  {{- include "starling.unpruned" . }}
spec:
  serviceName: {{ $name }}-members
  replicas: {{ $replicas }}
  # A group forms only when all members run, so no pod may wait for another to be ready.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  persistentVolumeClaimRetentionPolicy:
    # Without `lookup` no hook removes the members first, and their volumes may hold a majority.
    whenScaled: {{ if and .Values.storage.deleteWhenScaled (lookup "apps/v1" "StatefulSet" .Release.Namespace "") }}Delete{{ else }}Retain{{ end }}
    whenDeleted: Retain
  selector:
    matchLabels: {{- include "starling.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{ merge dict $labels (.Values.podLabels | default dict) | toJson }}
      annotations: {{ merge dict (.Values.podAnnotations | default dict) (dict "prometheus.io/scrape" "true" "prometheus.io/port" "9121") | toJson }}
    spec:
      {{- include "starling.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: 60
      {{- if or $account.create $account.name }}
      serviceAccountName: {{ $account.name | default .Release.Name | quote }}
      {{- end }}
      affinity: {{ toJson $affinity }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{ toJson . }}
      {{- end }}
      containers:
        - name: starling
          {{- include "starling.container" . | nindent 10 }}
          {{- with .Values.backup.secret }}
          envFrom: [{ secretRef: { name: {{ quote . }} } }]
          {{- end }}
          args:
            - redis-server
            - --requirepass
            - $(REDISCLI_AUTH)
            {{- range $i, $user := .Values.users | default dict | keys | sortAlpha }}
            {{- range concat (list "--user" $user "on" (printf ">$(PASSWORD_%d)" $i)) (get $.Values.users $user | splitList " " | compact) }}
            - {{ quote . }}
            {{- end }}
            {{- end }}
            {{- $config := dict "http-port" "9121" "http-bind" "*" }}
            {{- if eq .Values.mode "raft" }}
            - --raft-members
            {{- range until $replicas }}
            - {{ $name }}-{{ . }}.{{ include "starling.domain" $ }}:6379
            {{- end }}
            {{- if gt (.Values.shards | default 1 | int) 1 }}
            {{- $_ := set $config "cluster-enabled" "yes" }}
            {{- end }}
            {{- if .shard }}
            - --cluster-join
            {{- range until 3 }}
            - {{ $.Release.Name }}-{{ . }}.{{ include "starling.domain" (dict "Release" $.Release) }}:6379
            {{- end }}
            {{- end }}
            {{- else }}
            {{- $_ := set $config "appendonly" "yes" }}
            {{- end }}
            {{- if .Values.tlsSecret }}
            {{- $_ := merge $config (dict "port" "0" "tls-port" "6379" "tls-auth-clients" "no" "tls-auto-reload-interval" "60") }}
            {{- $_ := merge $config (dict "tls-cert-file" "/tls/tls.crt" "tls-key-file" "/tls/tls.key" "tls-ca-cert-file" "/tls/ca.crt") }}
            {{- end }}
            {{- $backup := .Values.backup }}
            {{- $backupName := $backup.name | default .Release.Name }}
            {{- with $backup.to }}
            {{- $_ := merge $config (dict "backup-to" . "backup-name" $backupName) }}
            {{- end }}
            {{- if or $backup.restore $backup.restoreFrom }}
            {{- $from := $backup.restoreFrom }}
            {{- if not $from }}
            {{- $from = printf "%s/%s" (required "backup.restore needs backup.to" $backup.to | trimSuffix "/") $backupName }}
            {{- end }}
            {{- $_ := merge $config (dict "restore-from" $from "restore-if-empty" "yes") }}
            {{- with $backup.restoreTo }}{{ $_ := set $config "restore-to" . }}{{ end }}
            {{- else if $backup.restoreTo }}
            {{- fail "backup.restoreTo needs backup.restore or backup.restoreFrom" }}
            {{- end }}
            {{- range $directive, $value := .Values.config }}
            {{- $_ := set $config $directive $value }}
            {{- end }}
            {{- range $directive, $value := $config }}
            - --{{ $directive }}
            {{- range kindIs "slice" $value | ternary $value (list $value) }}
            - {{ include "starling.argument" . }}
            {{- end }}
            {{- end }}
          ports: [{ name: redis, containerPort: 6379 }, { name: http, containerPort: 9121 }]
          livenessProbe:
            httpGet: { path: /healthz, port: 9121 }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: 9121 }
            periodSeconds: 2
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - { name: data, mountPath: /data }
            {{- if .Values.tlsSecret }}
            - { name: tls, mountPath: /tls, readOnly: true }
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: { requests: { storage: {{ include "starling.argument" .Values.storage.size }} } }
{{- end }}
