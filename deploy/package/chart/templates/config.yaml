apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "ninebark.labels" . | nindent 4 }}
data:
  {{- range $set := include "ninebark.sets" . | fromYamlArray }}
  {{- $config := dict "data" "/var/lib/ninebark/store" "listen" "0.0.0.0:9000" "admin" "0.0.0.0:9001" }}
  {{- if $.Values.tlsSecret }}
  {{- $_ := set $config "tls" (list (dict "certificate" "/tls/tls.crt" "key" "/tls/tls.key")) }}
  {{- end }}
  {{- if and $.Values.declare (ne $set.roles "storage") }}
  {{- $_ := set $config "declare" (deepCopy $.Values.declare) }}
  {{- range $name, $user := $config.declare.users }}
  {{- if or (not $.Values.usersSecret) (hasKey $user "secret-key") }}
  {{- fail (printf "declare.users.%s: expected its secret key only in the Secret that usersSecret names" $name) }}
  {{- end }}
  {{- $_ := set $user "secret-key-file" (printf "/users/%s" $name) }}
  {{- end }}
  {{- end }}
  {{- range $index := until (int $set.diskCount) }}
  {{- $_ := set $config "disks" (append ($config.disks | default list) (printf "/disks/%d" $index)) }}
  {{- end }}
  {{- range $number := until (int $set.replicas) }}
  {{- $pod := printf "%s-%d" $set.name $number }}
  {{ $pod }}.yaml: |
    {{- mergeOverwrite $config $.Values.config | toYaml | nindent 4 }}
    {{- if $.Values.azs }}
    cluster:
      node: {{ $pod }}
      az: {{ $set.labels.az }}
      listen: "0.0.0.0:9100"
      # Of a storage node without 'disks'.
      disk-count: 1
      tls: {authority: /certificates/ca.pem, certificate: /certificates/{{ $pod }}.pem, key: /certificates/{{ $pod }}.key}
      {{- include "ninebark.peers" $ | nindent 6 }}
    {{- end }}
  {{- end }}
  {{- end }}
