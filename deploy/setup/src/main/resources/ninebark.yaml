# Configuration of Ninebark with its defaults. 'ninebark config --all' adds more storage classes and the keys of a cluster.
# Leave out what you do not change. Unknown keys and wrong values are reported together, and nothing starts.
# Sizes are written 64 KiB or 4 MiB, durations 250 ms, 20 s, 15 min, 1 h or 7 d.

# ---- Data folder and addresses ----

# Folder for everything that this process stores.
data: data
# Address of the S3 endpoint. Use 0.0.0.0:9000 to serve other machines.
listen: "127.0.0.1:9000"
# Address of health checks, metrics and admin commands.
admin: "127.0.0.1:9001"
# Certificates for HTTPS on all addresses: [{certificate: cert.pem, key: key.pem}]. Renewed files need no restart.
tls: []
# Time that running requests have to finish when the server stops.
drain-timeout: 30 s

# ---- Disks ----

# Folders of the disks, one for each drive: [/mnt/d1, /mnt/d2]. If there are none, see topology.
disks: []
# Without 'disks', the disks are folders in the data folder.
topology:
  # Number of AZs (failure domains) that the disks are divided into.
  az-count: 4
  # Disks in each AZ. A start adds missing ones; 'ninebark disk add' does so without a restart.
  disks-per-az-count: 4
# Use of each disk.
disk:
  # Free space that only deletion may use, so that a full disk can be emptied.
  reserve-bytes: 256 MiB
  # Maximum bytes used of each disk; null for all. Set it when disks share a file system.
  capacity-bytes: null
  # Leave idle disks alone, so that hard disks can spin down. A failed drive is then noticed later; see deploy/docs/operations/DISKS.md.
  sleep: false
# Labels instead of the detected flash and hdd: {hdd: [/mnt/d1, node-1, 3f2a]}. Name a folder, a node, or the beginning of a disk id.
device-classes: {}
# Your prices per TB of disk space and month, in any currency, for 'lifecycle classes' and 'lifecycle preview': {flash: 8, hdd: 1.5}.
prices: {}

# ---- Access ----

# Accounts that a start creates if they are missing: [{id: 64 hex digits, display-name: app, keys: [{access-key: ..., secret-key: ...}]}].
accounts: []
# Buckets, users and policies that each start creates or updates, and never deletes; see deploy/docs/guides/DECLARE.md.
declare:
  # Buckets by name: {photos: {}, backups: {versioning: true, object-lock: true}, site: {public-read: true}}.
  # A bucket may also have 'lifecycle' and 'cors', each as a text in the JSON of the AWS CLI.
  buckets: {}
  # Users by name, which is also the access key: {app: {secret-key-file: /run/secrets/app, policies: [readwrite]}}.
  users: {}
  # IAM policies by name, each as a text in JSON.
  policies: {}
# Service that encrypts the file root.key, see deploy/docs/guides/ENCRYPTION.md: {protocol: vault, endpoint: "https://...", key: ninebark}.
key-service: null
# Receivers of alerts that no access key can change, see deploy/docs/operations/ALERTS.md: {beep: {kind: command, command: [/usr/local/bin/beep]}}.
alerts: {}
# Log of administrative changes and denied requests, see deploy/docs/operations/AUDIT.md. It lies in the folder 'audit' of the data folder.
audit:
  # Size of the log, above which its oldest file is deleted.
  keep-bytes: 1 GiB
  # Bucket of this store that gets a copy of the log, best one with Object Lock; null for none.
  bucket: null
  # Address that gets a copy by POST, as JSON lines; null for none.
  webhook: null
  # Value of the header 'Authorization' for the webhook, such as 'Bearer ...'; null for none.
  webhook-authorization: null
# The S3 endpoint.
gateway:
  # Connections of clients.
  http:
    # Maximum number of client connections; further ones get 503. At most half of the file descriptors (ulimit -n) are used.
    max-connections: 10000
    # Time after which a connection without a request is closed. Keep it longer than the same timeout of a proxy.
    keep-alive-timeout: 75 s
    # Time after which an upload that sends nothing is refused.
    idle-timeout: 30 s
    # Proxies whose X-Forwarded-For, X-Forwarded-Proto, Forwarded and PROXY protocol v2 count: [10.0.0.4, 10.1.0.0/16].
    trusted-proxies: []
  # Host names of the endpoint, for addresses such as bucket.s3.example.com. Path style works with these names too.
  base-domains: [s3.localhost, localhost]
  # Paths below which a proxy offers the store, see deploy/docs/guides/COOKBOOK.md. The proxy must forward the path unchanged.
  path-prefixes:
    # For the S3 endpoint, such as /s3; null for none. A bucket with this name is then only reached below the prefix.
    s3: null
    # For the console and the rest of the admin address, such as /admin; null for none.
    console: null
  # Protection of people who open the store in a browser, see deploy/docs/start/CONSOLE.md.
  browsers:
    # Pages from the S3 endpoint run without cookies, storage and service workers. Turn it off only if you trust everyone who can upload.
    sandbox-pages: true
    # Public host names under which a proxy or a browser on this machine opens the console without HTTPS: [nas.example.org].
    console-hosts: []
  # Limits of single requests.
  limits:
    # Region name that clients see.
    region: us-east-1
    # Accept clients that are configured for another region.
    any-region: true
    # The largest upload, part or copy.
    max-put-bytes: 5 GiB
  # Buckets as static websites.
  website:
    # Address for websites, such as 0.0.0.0:8080; null for none.
    listen: null
    # Host names of websites: bucket.NAME. Any other host name is the name of a bucket.
    base-domains: [s3-website.localhost]
  # Accept signatures of version 2, which old clients use.
  signature-version-two: true
  # New buckets allow ACLs and public access, as tools from before 2023 expect. Existing buckets do not change.
  legacy-bucket-defaults: false
  # Behaviour of MinIO on which its applications may rely, see deploy/docs/start/MINIO.md.
  minio-compatibility:
    # New buckets have no public access block and ignore the header x-amz-acl, also if other clients than MinIO's create them.
    bucket-defaults: false
    # Origins whose web pages may use buckets without CORS rules: ["https://*.example.com"], or ["*"] for all.
    cors-origins: []
    # Serve the metrics without a token, at /minio/v2/metrics/cluster of the S3 endpoint.
    public-metrics: false
    # The key /a in a request means the object a, unless an object is stored under /a. Set it for applications that used such keys with MinIO.
    drop-leading-slashes: false
    # Accept requests that MinIO accepts and S3 refuses, such as an empty upload without a length or a made-up role, and return text in headers as plain UTF-8.
    lenient-requests: false
    # Name by which requests may ask for the default KMS key of their account. MINIO_KMS_SECRET_KEY sets it.
    kms-key-name: null
  # LDAP server for logins, see deploy/docs/guides/USERS.md: {url: "ldaps://...", user: "uid=%s,ou=people,dc=...", groups: "ou=groups,dc=..."}.
  ldap: null
  # OpenID Connect provider for logins to the console, see deploy/docs/start/CONSOLE.md: {issuer: "https://...", client-id: "...", client-secret: "...", role: "arn:..."}.
  openid: null
  # OpenID Connect providers with a private authority or an inner address, see deploy/docs/guides/USERS.md: [{issuer: "https://...", address: "https://...", authority: ca.pem}].
  openid-routes: []
  # Web servers, brokers and queues that buckets may notify of changes, see deploy/docs/guides/EVENTS.md: {thumbnails: {url: "https://...", secret: "..."}}.
  destinations: {}
  # Memory for requests and responses of clients. When it is short, the slowest clients are disconnected.
  client-memory-bytes: 48 MiB

# ---- Memory. Buffers may take a quarter of the memory of the machine or container. ----
# ---- With less than 640 MiB of memory, the server reduces these sizes. ----

# Buffers for object data.
stripes:
  # Buffers for uploads. Raise it for many large uploads at the same time.
  write-memory-bytes: 80 MiB
  # Memory in which uploads above 4 MiB get their final code at once; null for half of the spare memory, at most 1 GiB.
  pack-memory-bytes: null
  # Buffers for downloads. Raise it for many large downloads at the same time.
  read-memory-bytes: 32 MiB
  # Cache of a gateway for data of remote tiers, and for hot data of storage nodes.
  cache:
    # Its size in memory; 0 for none.
    memory-bytes: 32 MiB
    # A folder on flash for a larger cache, which is emptied at each start; null for none.
    folder: null
    # Its size in that folder.
    folder-bytes: 10 GiB
# Cache for object names and other metadata; null for a sixteenth of the memory, and at least 64 MiB.
metadata-cache-bytes: null

# ---- Background work ----

# Snapshots of the index on the data disks, for 'ninebark recover index'.
snapshots:
  # Time between two snapshots. If the index and its mirrors are lost, so are the small objects that are newer than the last one.
  interval: 10 min
  # Snapshots that are kept.
  keep-count: 3
# Freeing the space of deleted objects.
garbage-collection:
  # Time for which data of deleted objects stays on the disks, unless they are nearly full. At least the interval of snapshots; or
  # 0 s to free it at once, so that 'ninebark recover index' cannot restore objects that changed since the snapshot.
  grace: 15 min
  # Age from which data of unfinished uploads is deleted. Keep it longer than your slowest upload of an object or part. A change of the erasure code waits for running uploads only as long as grace, and at least 30 seconds.
  orphan-age: 1 d
  # Time without a new part after which a multipart upload is aborted, in every bucket, such as 7 d. At least orphan-age.
  # With null, uploads stay until a client or a lifecycle rule aborts them; 'ninebark bucket uploads' lists them.
  abandoned-upload-age: null
# Lifecycle rules.
lifecycle:
  # Length of a day in rules. Shorter ones, such as 10 s, are for tests: objects are deleted early, for good.
  day-length: 1 d
  # Maximum number of objects deleted or moved in a second.
  actions-per-second: 5000
  # Maximum bytes that transitions, re-encoding and the compaction of packs each copy in a second; in a cluster, on each storage node. Keep the total above the average rate of uploads.
  transition-bytes-per-second: 128 MiB
  # Percentage of transition-bytes-per-second that is used while clients are busy. It rises to 100 when the work falls behind.
  busy-share-percent: 10
# Storage class INTELLIGENT_TIERING.
tiering:
  # Days without an access until an object moves to the infrequent tier.
  infrequent-after-days: 30
  # Days without an access until an object moves to the cheapest tier that is read without a restore.
  archive-instant-after-days: 90
# Repair of missing and corrupt shards.
repair:
  # Time after which an offline disk counts as failed, and its data is repaired on other disks.
  grace: 15 min
  # If more than this percentage of the disks goes offline at once, on several nodes, repairs that are not urgent wait: it may be the network.
  network-fault-percent: 10
  # Repairs at the same time, for every twelve drives of the store. More are faster and take more memory.
  repairs-at-once: 4
  # Percentage of the time that repairs may run while clients are busy, if a stripe lacks only one shard. A rebuild with two parity shards gets a third more.
  busy-share-percent: 50
# Reading all data again to find corruption.
scrub:
  # Time in which all data of an SSD is read.
  flash-interval: 7 d
  # Time in which all data of a hard disk is read.
  hdd-interval: 14 d
  # Maximum bytes read from one disk in a second, unless its interval needs more.
  max-bytes-per-second: 16 MiB
  # Time between two consistency checks, which compare the index with the disks.
  check-interval: 6 h
  # Time from a start to the first scrub and consistency check, which leave out newer data.
  start-delay: 2 min
# Moving data when disks join, leave or are used unevenly.
rebalance:
  # Placement groups that are moved at the same time, for every twelve drives of the store.
  groups-at-once: 4
  # Share of the time for moving while clients are busy, in percent.
  busy-share-percent: 15
# Computed durability, see 'ninebark durability --live'.
durability:
  # Annual failure rate of disks, until the store has measured its own.
  assumed-afr-percent: 1.6
  # Time until a new drive is in the place of a failed one; it counts where other disks cannot take over.
  # One day needs a spare drive on the shelf: if you order drives when they fail, set a week.
  replacement-time: 1 d
  # Nines of durability per year for which codes are chosen; a class that is not named has the goal of STANDARD.
  goal-nines: {STANDARD: 11}
  # Drives that may fail, instead of a goal: {STANDARD: 2} is like RAIDZ2, and holds for each class that is not named.
  # 'ninebark plan' shows the choices. An existing store follows these keys only after 'ninebark disk codes --yes'.
  parity: {}
  # true gives a cluster codes that survive the loss of an AZ and one more disk, such as RS(7,5); false saves that space.
  # null means true for a new cluster of three AZs without a chosen parity. After a change, 'ninebark disk codes' shows the result and applies it.
  survives-az-and-disk: null
  # Speed of the link of each storage node in Gbit/s. It limits the assumed rate of a rebuild, until one was measured.
  link-gbit-per-second: 10

# ---- Log and traces ----

# Format of the log on standard error: text for people, json for log collectors.
log-format: text
# Whether that log gets a line for each request, which is about 270 bytes. Limit the size of the log before you turn this on.
access-log: false
# The steps of single requests, exported to OpenTelemetry.
traces:
  # Address of a collector that accepts OTLP over HTTP, such as http://127.0.0.1:4318; null for none.
  endpoint: null
  # Percentage of the requests that are exported. A request with a 'traceparent' header follows its client's decision.
  sample-percent: 1

# ---- Storage classes ----

# Change a key of any class, remove a class with 'GLACIER: null', or add your own, which begins as a copy of STANDARD.
classes:
  # The class of uploads that name none. If the disks cannot provide it, nothing starts; other classes are refused then.
  STANDARD:
    # Erasure code such as RS(6,2), where 6 data and 2 parity shards take 1.33 bytes for each byte; null for codes that
    # fit the disks: one that is fast for uploads, and one that is durable for data older than a day.
    scheme: null
    # Disks that may fail together without data loss; null for as many as the scheme allows.
    survives-disks-count: null
    # AZs that may fail together without data loss.
    survives-azs-count: 1
    # Use only disks with this label, see device-classes; null for the label with the most space, for archives hdd.
    device-class: null
    # zstd compresses new objects where it saves space; null for none. 'ninebark lifecycle reencode' compresses old ones.
    compression: null
    # Delays of RestoreObject: {expedited: 1 min, standard: 3 h, bulk: 12 h}; null if objects are read without it.
    archive: null
# ---- Shown by 'ninebark config --all' only ----
  # For old clients; as durable as STANDARD.
  REDUCED_REDUNDANCY: {}
  # Moves objects between tiers by their accesses, see tiering.
  INTELLIGENT_TIERING: {}
  # For infrequent access.
  STANDARD_IA: {}
  # For infrequent access. Unlike at AWS, it survives the loss of an AZ.
  ONEZONE_IA: {}
  # For rare access without a restore.
  GLACIER_IR: {}
  # An archive. Its objects stay on the disks, so that a restore needs no delay.
  GLACIER:
    compression: zstd
    archive: {expedited: 0 s, standard: 0 s, bulk: 0 s}
  # The cheapest archive, without expedited restores.
  DEEP_ARCHIVE:
    compression: zstd
    archive: {expedited: null, standard: 0 s, bulk: 0 s}

# ---- A member of a cluster ----

# A single server needs none of these keys. The name, AZ, address and roles of a member are options of 'ninebark server'.
cluster:
  # A new machine without 'disks': number of folders in its data folder that serve as disks. They share one drive.
  disk-count: 4
  # The rack of this machine. The shards of an AZ are spread over its racks. With null, a member keeps the rack that it has.
  rack: null
  # Gateway: a partition of the index with more rows or requests for half a minute is split. So many requests are what its
  # leader should serve.
  partition-limits: {max-bytes: 20GiB, max-requests-per-second: 10000}
  # File with the root user's access key, beside which the root key lies; null for 'credentials' in the data folder.
  credentials: null
