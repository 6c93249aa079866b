# One server, or a cluster of equal pods in several zones. See deploy/docs/start/INSTALL.md.

image:
  # The registry that you pushed the image to.
  repository: ninebark
  # By default, the version of the chart.
  tag: ""
  pullPolicy: IfNotPresent
# Secrets with the login at that registry: [{name: registry}].
imagePullSecrets: []

# Three or more zones for a cluster, which gets pods in each: [eu-1a, eu-1b, eu-1c]. Without zones, there is one server.
zones: []
# Pods in each zone, each on a machine of its own. More than one needs Kubernetes 1.35 and the default zoneLabel. A cluster that
# was installed with several can get more later; one that was installed with 1 cannot.
podsPerZone: 1
# Label of the machines whose values the zones are. Use kubernetes.io/hostname to list machines instead.
zoneLabel: topology.kubernetes.io/zone
# Secret with the key cluster-secret, of 32 or more characters, by which the pods recognize each other. By default, the chart
# generates it once. Name your own if you apply the output of 'helm template', as Argo CD does, which would change it each time.
clusterSecret: ""
# Domain of the names of services.
clusterDomain: cluster.local

# Secret with the root keys, as access-key and secret-key. By default, the first start generates them.
credentialsSecret: ""
# Secret of type kubernetes.io/tls for HTTPS on both ports.
tlsSecret: ""

# An upgrade alone cannot change the next four values. To grow a store, follow 'Add or enlarge volumes' in INSTALL.md.
# Volume of each pod for the index and the keys. Without disks, it also holds the objects.
dataSize: 100Gi
# Volumes of each pod for objects, on as many drives. From three on, any two of a single server may fail.
diskCount: 0
diskSize: 100Gi
# Class of all volumes; by default, that of the cluster.
storageClassName: ""
# Claims that a single server uses instead of new ones. A cluster uses existing claims that have the names of its pods' volumes,
# such as data-RELEASE-0 and disk-0-RELEASE-0.
existingClaims:
  data: ""
  # Instead of diskCount. Keep their order.
  disks: []

# Buckets, users and policies that each start applies, see deploy/docs/guides/DECLARE.md:
# {buckets: {photos: {}}, users: {app: {policies: [readwrite]}}}
declare: {}
# Secret with the secret key of each declared user, under the user's name.
usersSecret: ""

# More keys of the configuration; 'ninebark config --all' prints all.
config: {}
# More environment variables of the server, in the form that Kubernetes uses: [{name: NINEBARK_JAVA_OPTS, value: -Xmx2g}].
extraEnv: []

ingress:
  className: ""
  # Your controller may need some to allow large uploads, or to reach pods with tlsSecret.
  annotations: {}
  # Secret of type kubernetes.io/tls for the hosts below.
  tlsSecret: ""
  # Each gets a rule if it has a host. A path such as /s3 is forwarded unchanged, so do not configure a rewrite.
  s3: {host: "", path: ""}
  console: {host: "", path: ""}

# The server adapts to the limit of memory. 1Gi is enough for 80 TB in a pod; give it 12 MB for each TB, and more for many objects.
resources:
  requests: {cpu: 500m, memory: 768Mi}
  limits: {memory: 1Gi}

nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
# Lets a drain of machines stop only one pod of a cluster at a time.
disruptionBudget: true
# User and group of the server; null to let the platform choose. On OpenShift, the platform always chooses.
userId: 10001

# For the operator of Prometheus. The Secret has a token of your choice, as key 'token', with 16 or more characters.
serviceMonitor:
  enabled: false
  tokenSecret: ""
