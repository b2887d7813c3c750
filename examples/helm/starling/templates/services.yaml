apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  {{- with .Values.serviceAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  selector: {{- include "starling.labels" . | nindent 4 }}
  ports: [{ name: redis, port: 6379 }]
  # A client's connections then fail together, as they do with one server. Celery relies on that.
  sessionAffinity: ClientIP
{{- include "starling.eachShard" (list "starling.members" .) }}
{{- define "starling.members" }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "starling.name" . }}-members
  {{- include "starling.unpruned" . }}
spec:
  clusterIP: None
  # A member is not ready until it has reached the others by their names.
  publishNotReadyAddresses: true
  selector: {{- include "starling.labels" . | nindent 4 }}
  ports: [{ name: redis, port: 6379 }, { name: http, port: 9121 }]
{{- end }}
