{{- define "ninebark.labels" -}}
app.kubernetes.io/name: ninebark
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- /* Refuses values that would lose a store, or promise a protection that does not exist. */}}
{{- define "ninebark.check" -}}
{{- if or .Values.azs .Values.certificatesSecret }}
{{- fail "azs, certificatesSecret: this chart would replace a cluster of chart 0.1.0 by an empty one. Upgrade such a cluster with chart 0.1.0 and a new image.tag. For a new cluster, set 'zones'" }}
{{- end }}
{{- if and .Values.zones (or (lt (len .Values.zones) 3) (ne (len .Values.zones) (len (uniq .Values.zones)))) }}
{{- fail (printf "zones: found %v, expected 3 or more different zones, or none for one server" .Values.zones) }}
{{- end }}
{{- if include "ninebark.sharesZones" . }}
{{- if or (not .Values.zones) (ne .Values.zoneLabel "topology.kubernetes.io/zone") (semverCompare "<1.35-0" .Capabilities.KubeVersion.Version) }}
{{- fail (printf "podsPerZone: several pods in a zone need 'zones', the zoneLabel topology.kubernetes.io/zone, and Kubernetes 1.35 or later, which tells a pod its zone; found %s" .Capabilities.KubeVersion.Version) }}
{{- end }}
{{- end }}
{{- if and .Values.zones (or .Values.existingClaims.data .Values.existingClaims.disks) }}
{{- fail (printf "existingClaims: each pod of a cluster needs claims of its own; name them data-%s-0, disk-0-%s-0 and so on instead" .Release.Name .Release.Name) }}
{{- end }}
{{- if and .Values.existingClaims.disks (gt (int .Values.diskCount) 0) }}
{{- fail "found existingClaims.disks and diskCount, expected one of them" }}
{{- end }}
{{- if eq (include "ninebark.diskCount" .) "1" }}
{{- fail "found one disk, expected none or several; without disks, the data volume holds the objects" }}
{{- end }}
{{- end }}

{{- /* With --reuse-values, an upgrade from an earlier chart has no podsPerZone. */}}
{{- define "ninebark.podCount" -}}
{{ mul (len .Values.zones) (max 1 (int .Values.podsPerZone)) }}
{{- end }}

{{- /* Empty if each pod is an AZ of its own. */}}
{{- define "ninebark.sharesZones" -}}
{{ if gt (int .Values.podsPerZone) 1 }}true{{ end }}
{{- end }}

{{- /* A quantity in bytes, because Kubernetes stores 1024Gi as 1Ti. */}}
{{- define "ninebark.bytes" -}}
{{- $unit := regexFind "[A-Za-z]*$" (toString .) }}
{{- $factors := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 }}
{{- mulf (trimSuffix $unit (toString .)) (get $factors $unit) | int64 }}
{{- end }}

{{- /*
Refuses changes that Kubernetes does not allow in a StatefulSet. Helm would notice them only after it has changed the other
objects. The arguments are the root, and the claims of the volumes by their names.
*/}}
{{- define "ninebark.checkUpgrade" -}}
{{- $root := index . 0 }}
{{- $values := $root.Values }}
{{- $claims := index . 1 }}
{{- with (lookup "apps/v1" "StatefulSet" $root.Release.Namespace $root.Release.Name).spec }}
{{- if ne (eq .serviceName $root.Release.Name) (empty $values.zones) }}
{{- fail "zones: the chart cannot turn a single server into a cluster, or a cluster into a single server. Nothing was changed. Keep the installed values with --reuse-values, or install a second release and copy the buckets with 'ninebark migrate'" }}
{{- end }}
{{- if ne (empty .template.spec.topologySpreadConstraints) (empty (include "ninebark.sharesZones" $root)) }}
{{- fail "podsPerZone: the AZ of a pod cannot change, so the chart cannot go from one pod in each zone to several, or back. Nothing was changed. Add volumes instead, or install a second release and copy the buckets with 'ninebark migrate'" }}
{{- end }}
{{- if and (include "ninebark.sharesZones" $root) (lt (int (include "ninebark.podCount" $root)) (int .replicas)) }}
{{- fail "podsPerZone: this would delete pods with their data. Nothing was changed. First drain and remove the last pods with 'ninebark node', and scale the StatefulSet down" }}
{{- end }}
{{- $installed := dict }}
{{- $descriptions := list }}
{{- range .volumeClaimTemplates }}
{{- $size := .spec.resources.requests.storage }}
{{- $_ := set $installed .metadata.name (list (include "ninebark.bytes" $size) (.spec.storageClassName | default "")) }}
{{- $descriptions = append $descriptions (printf "%s (%s, %s class)" .metadata.name $size (.spec.storageClassName | default "default")) }}
{{- end }}
{{- $wanted := dict }}
{{- range $name, $claim := $claims }}
{{- if not $claim }}
{{- $size := eq $name "data" | ternary $values.dataSize $values.diskSize }}
{{- $_ := set $wanted $name (list (include "ninebark.bytes" $size) ($values.storageClassName | default "")) }}
{{- end }}
{{- end }}
{{- if not (deepEqual $installed $wanted) }}
{{- fail (printf "diskCount, diskSize, dataSize, storageClassName: the installed pods claim the volumes [%s], and Kubernetes does not let an upgrade change that. Nothing was changed. Keep the installed values with --reuse-values, or follow 'Add or enlarge volumes' in INSTALL.md" (join ", " $descriptions)) }}
{{- end }}
{{- end }}
{{- end }}

{{- /*
The name of the ConfigMap. Each number of disks has its own, because 'helm rollback' and 'kubectl apply' bypass the check above,
and must not list other disks than the pods have. An installed StatefulSet keeps its ConfigMap, also that of chart 0.2.0.
*/}}
{{- define "ninebark.configName" -}}
{{- $name := printf "%s-%d-disks" .Release.Name (int .Values.diskCount) }}
{{- range dig "spec" "template" "spec" "volumes" list (lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name) }}
{{- if eq .name "config" }}{{ $name = .configMap.name }}{{ end }}
{{- end }}
{{- $name }}
{{- end }}

{{- define "ninebark.diskCount" -}}
{{ len .Values.existingClaims.disks | default (int .Values.diskCount) }}
{{- end }}

{{- /* The domain below which each pod of a cluster has its name. */}}
{{- define "ninebark.peerDomain" -}}
{{ .Release.Name }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "ninebark.peers" -}}
{{- range $number := until (int (include "ninebark.podCount" .)) }}
{{- if $number }},{{ end }}{{ $.Release.Name }}-{{ $number }}.{{ include "ninebark.peerDomain" $ }}
{{- end }}
{{- end }}

{{- /* The environment variables that come from Secrets. */}}
{{- define "ninebark.secrets" -}}
{{- if .Values.serviceMonitor.enabled }}
NINEBARK_METRICS_TOKEN:
  name: {{ required "serviceMonitor.tokenSecret: missing, expected a Secret with a token of your choice" .Values.serviceMonitor.tokenSecret }}
  key: token
{{- end }}
{{- with .Values.credentialsSecret }}
NINEBARK_ACCESS_KEY: {name: {{ . }}, key: access-key}
NINEBARK_SECRET_KEY: {name: {{ . }}, key: secret-key}
{{- end }}
{{- if .Values.zones }}
NINEBARK_CLUSTER_SECRET: {name: {{ .Values.clusterSecret | default (printf "%s-cluster" .Release.Name) }}, key: cluster-secret}
{{- end }}
{{- end }}
