{{- $scheme := ternary "HTTPS" "HTTP" (ne .Values.tlsSecret "") }}
{{- $labels := include "ninebark.labels" . }}
{{- $sharesZones := include "ninebark.sharesZones" . }}
{{- /* The claims of the volumes by their names; empty for a new claim. */}}
{{- $claims := dict "data" .Values.existingClaims.data }}
{{- range $index := until (int .Values.diskCount) }}
{{- $_ := set $claims (printf "disk-%d" $index) "" }}
{{- end }}
{{- range $index, $claim := .Values.existingClaims.disks }}
{{- $_ := set $claims (printf "disk-%d" $index) $claim }}
{{- end }}
{{- include "ninebark.checkUpgrade" (list . $claims) }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- $labels | nindent 4 }}
spec:
  {{- if .Values.zones }}
  replicas: {{ include "ninebark.podCount" . }}
  serviceName: {{ .Release.Name }}-peers
  # No pod can become ready alone. An upgrade still replaces one pod at a time, and waits until it is ready.
  podManagementPolicy: Parallel
  {{- else }}
  replicas: 1
  serviceName: {{ .Release.Name }}
  {{- end }}
  updateStrategy: {type: RollingUpdate}
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
      annotations:
        # A changed configuration restarts the pods.
        checksum/config: {{ include (print .Template.BasePath "/config.yaml") . | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      automountServiceAccountToken: false
      # A service called ninebark or minio would add variables that look like settings of the server.
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ ternary 60 120 (empty .Values.zones) }}
      {{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
      {{- with get $.Values $key }}
      {{ $key }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        {{- if and .Values.userId (not (.Capabilities.APIVersions.Has "security.openshift.io/v1")) }}
        runAsUser: {{ int .Values.userId }}
        runAsGroup: {{ int .Values.userId }}
        fsGroup: {{ int .Values.userId }}
        {{- end }}
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      {{- if .Values.zones }}
      # Each pod is an AZ of the store, unless a zone has several.
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - {key: {{ .Values.zoneLabel }}, operator: In, values: {{ toStrings .Values.zones | toJson }}}
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: {{ $sharesZones | empty | ternary .Values.zoneLabel "kubernetes.io/hostname" }}
              labelSelector:
                matchLabels: {{- $labels | nindent 18 }}
      {{- end }}
      {{- if $sharesZones }}
      topologySpreadConstraints:
        - topologyKey: {{ .Values.zoneLabel }}
          maxSkew: 1
          minDomains: {{ len .Values.zones }}
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{- $labels | nindent 14 }}
      {{- end }}
      containers:
        - name: ninebark
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          {{- if $sharesZones }}
          # The server refuses an empty --az. Without its zone, a pod would count as an AZ of its own.
          args: [server, --config, /etc/ninebark/ninebark.yaml, "--az=$(ZONE)"]
          {{- else }}
          args: [server, --config, /etc/ninebark/ninebark.yaml]
          {{- end }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          ports:
            - {name: s3, containerPort: 9000}
            - {name: admin, containerPort: 9001}
          env:
            {{- if .Values.zones }}
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- if $sharesZones }}
            - name: ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            {{- end }}
            - name: REVISION
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['controller-revision-hash']"}}
            - {name: NINEBARK_CLUSTER_ADDRESS, value: "$(POD).{{ include "ninebark.peerDomain" . }}"}
            - {name: NINEBARK_PEERS, value: {{ include "ninebark.peers" . | quote }}}
            {{- end }}
            {{- range $variable, $from := include "ninebark.secrets" . | fromYaml }}
            - name: {{ $variable }}
              valueFrom: {secretKeyRef: {{ $from | toJson }}}
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          {{- if .Values.zones }}
          # Kubernetes stops the pod whatever the answer is. A stop that is not safe gets no maintenance, and so causes alerts.
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - |
                    timeout 40 ninebark node ok-to-stop --wait 20s &&
                      timeout 15 ninebark node maintenance start --for 30m &&
                      : >/var/lib/ninebark/in-maintenance || true
          {{- end }}
          startupProbe:
            httpGet: {path: /health/live, port: admin, scheme: {{ $scheme }}}
            # A start that has to restore the index can take hours, and must not be killed. This allows a week.
            # A start that fails ends the process, so Kubernetes notices that without this probe.
            periodSeconds: 5
            failureThreshold: 120960
          livenessProbe:
            httpGet: {path: /health/live, port: admin, scheme: {{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            {{- if .Values.zones }}
            # An upgrade stops the next pod as soon as this pod is ready. So a pod with a new revision first waits until
            # the cluster can lose another pod. It asks that only once, or the failure of one pod would take all others
            # out of the service. A pod that has caught up also ends the maintenance that began with its stop.
            exec:
              command:
                - sh
                - -ec
                - |
                  ask() { wget -q -Y off --no-check-certificate -O /dev/null "{{ lower $scheme }}://127.0.0.1:9001/health/$1"; }
                  ask ready
                  passed=/var/lib/ninebark/ready-revision
                  if [ "$(cat "$passed" 2>/dev/null)" != "$REVISION" ]; then
                    ask redundant
                    rm -f "$passed"
                    echo "$REVISION" >"$passed"
                  fi
                  marked=/var/lib/ninebark/in-maintenance
                  if [ -e "$marked" ] && ask redundant && timeout 10 ninebark node maintenance end; then
                    rm "$marked"
                  fi
            {{- else }}
            httpGet: {path: /health/ready, port: admin, scheme: {{ $scheme }}}
            {{- end }}
            periodSeconds: 5
            timeoutSeconds: {{ ternary 5 20 (empty .Values.zones) }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /etc/ninebark, readOnly: true}
            - {name: kubernetes, mountPath: /kubernetes, readOnly: true}
            {{- if .Values.tlsSecret }}
            - {name: tls, mountPath: /tls, readOnly: true}
            {{- end }}
            {{- if .Values.usersSecret }}
            - {name: users, mountPath: /users, readOnly: true}
            {{- end }}
            - {name: data, mountPath: /var/lib/ninebark}
            - {name: tmp, mountPath: /tmp}
            {{- range $index := until (int (include "ninebark.diskCount" .)) }}
            - {name: disk-{{ $index }}, mountPath: /disks/{{ $index }}}
            {{- end }}
      volumes:
        - name: tmp
          # On the machine's disk and without a limit, because the checks of backups and tiers keep scratch files here
          # that grow with the store. Kubernetes would evict a pod that exceeds a limit.
          emptyDir: {}
        - name: config
          configMap: {name: {{ include "ninebark.configName" . }}}
        # The certificate of the cluster's authority, with which a route can verify the logins of service accounts.
        - name: kubernetes
          configMap: {name: kube-root-ca.crt, optional: true}
        {{- with .Values.tlsSecret }}
        - name: tls
          secret: {secretName: {{ . }}}
        {{- end }}
        {{- with .Values.usersSecret }}
        - name: users
          secret: {secretName: {{ . }}}
        {{- end }}
        {{- range $name, $claim := $claims }}
        {{- if $claim }}
        - name: {{ $name }}
          persistentVolumeClaim: {claimName: {{ $claim }}}
        {{- end }}
        {{- end }}
  volumeClaimTemplates:
    {{- range $name, $claim := $claims }}
    {{- if not $claim }}
    - metadata:
        name: {{ $name }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.storageClassName }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: {storage: {{ eq $name "data" | ternary $.Values.dataSize $.Values.diskSize }}}
    {{- end }}
    {{- end }}
