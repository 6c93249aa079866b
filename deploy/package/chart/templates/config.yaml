{{- include "ninebark.check" . }}
{{- $config := dict "data" "/var/lib/ninebark/store" "listen" "0.0.0.0:9000" "admin" "0.0.0.0:9001" }}
{{- if .Values.tlsSecret }}
{{- $_ := set $config "tls" (list (dict "certificate" "/tls/tls.crt" "key" "/tls/tls.key")) }}
{{- end }}
{{- if .Values.declare }}
{{- $_ := set $config "declare" (deepCopy .Values.declare) }}
{{- range $name, $user := $config.declare.users }}
{{- if or (not $.Values.usersSecret) (hasKey $user "secret-key") }}
{{- fail (printf "declare.users.%s: expected its secret key only in the Secret that usersSecret names" $name) }}
{{- end }}
{{- $_ := set $user "secret-key-file" (printf "/users/%s" $name) }}
{{- end }}
{{- end }}
{{- range $index := until (int (include "ninebark.diskCount" .)) }}
{{- $_ := set $config "disks" (append ($config.disks | default list) (printf "/disks/%d" $index)) }}
{{- end }}
{{- with .Values.ingress.s3.host }}
{{- $_ := set $config "gateway" (dict "base-domains" (list . "s3.localhost" "localhost")) }}
{{- end }}
{{- range $name := list "s3" "console" }}
{{- with (get $.Values.ingress $name).path | trimSuffix "/" }}
{{- $_ := merge $config (dict "gateway" (dict "path-prefixes" (dict $name .))) }}
{{- end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "ninebark.configName" . }}
  labels: {{- include "ninebark.labels" . | nindent 4 }}
data:
  ninebark.yaml: |
    {{- mergeOverwrite $config .Values.config | toYaml | nindent 4 }}
