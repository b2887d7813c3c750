{{- include "starling.eachShard" (list "starling.budget" .) }}
{{- define "starling.budget" }}
{{- if eq .Values.mode "raft" }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "starling.name" . }}
  {{- include "starling.unpruned" . }}
spec:
  # A member is ready only if it is a voter that has loaded its data and reaches the leader.
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "starling.labels" . | nindent 6 }}
{{- end }}
{{- end }}
