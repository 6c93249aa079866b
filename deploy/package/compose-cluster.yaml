# A cluster of three equal containers, of which any one may fail. All of them run on this machine, so this shows how a cluster
# behaves, but does not survive the machine. For several machines, see deploy/docs/operations/GROW.md.
# Load the image first:  docker load -i ninebark-@VERSION@-linux-x86_64-image.tar
# Then create a secret:  echo "NINEBARK_CLUSTER_SECRET=$(openssl rand -hex 32)" >> .env

x-server: &server
  image: ninebark:@VERSION@
  restart: unless-stopped
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # 30 s for running requests, and some for the disks.
  stop_grace_period: 60s
  # Docker would otherwise keep the whole log.
  logging: {driver: json-file, options: {max-size: 10m, max-file: "5"}}

x-environment: &environment
  # The containers recognize each other by this secret. Their certificates and keys follow by themselves.
  NINEBARK_CLUSTER_SECRET: ${NINEBARK_CLUSTER_SECRET:?put 32 or more random characters into the file .env}
  NINEBARK_PEERS: server-1,server-2,server-3
  # Set both, here or in the file .env, or read the generated ones: docker compose exec server-1 cat credentials
  NINEBARK_ACCESS_KEY:
  NINEBARK_SECRET_KEY:

services:
  server-1:
    <<: *server
    environment: {<<: *environment, NINEBARK_CLUSTER_ADDRESS: server-1}
    ports: ["127.0.0.1:9000:9000"]
    volumes: ["server-1:/var/lib/ninebark"]
  server-2:
    <<: *server
    environment: {<<: *environment, NINEBARK_CLUSTER_ADDRESS: server-2}
    ports: ["127.0.0.1:9010:9000"]
    volumes: ["server-2:/var/lib/ninebark"]
  server-3:
    <<: *server
    environment: {<<: *environment, NINEBARK_CLUSTER_ADDRESS: server-3}
    ports: ["127.0.0.1:9020:9000"]
    volumes: ["server-3:/var/lib/ninebark"]

volumes:
  server-1:
  server-2:
  server-3:
