{{- $scheme := ternary "HTTPS" "HTTP" (ne .Values.tlsSecret "") }}
{{- range $set := include "ninebark.sets" . | fromYamlArray }}
{{- $labels := merge (include "ninebark.labels" $ | fromYaml) $set.labels | toYaml }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $set.name }}
  labels: {{- $labels | nindent 4 }}
spec:
  replicas: {{ $set.replicas }}
  serviceName: {{ $.Release.Name }}{{ if $.Values.azs }}-peers{{ end }}
  {{- if $.Values.azs }}
  # Otherwise, a changed configuration would restart all AZs at once.
  updateStrategy: {type: OnDelete}
  {{- end }}
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
      annotations:
        # A changed configuration restarts the server.
        checksum/config: {{ include (print $.Template.BasePath "/config.yaml") $ | sha256sum }}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      {{- with $set.labels.az }}
      nodeSelector: {topology.kubernetes.io/zone: {{ . }}}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- $labels | nindent 20 }}
      {{- end }}
      containers:
        - name: ninebark
          image: "{{ $.Values.image.repository }}:{{ $.Values.image.tag | default $.Chart.AppVersion }}"
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          args: [server, --config, /etc/ninebark/$(POD).yaml, --roles, "{{ $set.roles }}"]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          ports:
            - {name: s3, containerPort: 9000}
            - {name: admin, containerPort: 9001}
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- range $variable, $from := include "ninebark.secrets" (dict "values" $.Values "roles" $set.roles) | fromYaml }}
            - name: {{ $variable }}
              valueFrom: {secretKeyRef: {{ $from | toJson }}}
            {{- end }}
          startupProbe:
            httpGet: {path: /health/live, port: admin, scheme: {{ $scheme }}}
            # A start after a power failure reads the ends of all disks.
            periodSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: {path: /health/live, port: admin, scheme: {{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /health/ready, port: admin, scheme: {{ $scheme }}}
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{- toYaml $.Values.resources | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /etc/ninebark, readOnly: true}
            {{- if $.Values.azs }}
            - {name: certificates, mountPath: /certificates, readOnly: true}
            {{- end }}
            {{- if $.Values.tlsSecret }}
            - {name: tls, mountPath: /tls, readOnly: true}
            {{- end }}
            {{- if and $.Values.usersSecret (ne $set.roles "storage") }}
            - {name: users, mountPath: /users, readOnly: true}
            {{- end }}
            - {name: data, mountPath: /var/lib/ninebark}
            - {name: tmp, mountPath: /tmp}
            {{- range $index := until (int $set.diskCount) }}
            - {name: disk-{{ $index }}, mountPath: /disks/{{ $index }}}
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {medium: Memory, sizeLimit: 16Mi}
        - name: config
          configMap: {name: {{ $.Release.Name }}}
        {{- if $.Values.azs }}
        - name: certificates
          secret: {secretName: {{ required "certificatesSecret: missing, a cluster needs it" $.Values.certificatesSecret }}}
        {{- end }}
        {{- with $.Values.tlsSecret }}
        - name: tls
          secret: {secretName: {{ . }}}
        {{- end }}
        {{- if and $.Values.usersSecret (ne $set.roles "storage") }}
        - name: users
          secret: {secretName: {{ $.Values.usersSecret }}}
        {{- end }}
  volumeClaimTemplates:
    {{- $sizes := dict "data" $set.dataSize }}
    {{- range $index := until (int $set.diskCount) }}
    {{- $_ := set $sizes (printf "disk-%d" $index) $.Values.diskSize }}
    {{- end }}
    {{- range $name, $size := $sizes }}
    - metadata:
        name: {{ $name }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.storageClassName }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: {storage: {{ $size }}}
    {{- end }}
{{- end }}
