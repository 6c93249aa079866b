# A cluster of Ninebark in four AZs: 4 storage nodes, and 3 gateways that also hold the index. All of them run on this
# machine, so this shows how a cluster behaves, but does not survive the machine. For several machines, see deploy/docs/operations/CLUSTER.md.
# Load the image first: docker load -i ninebark-@VERSION@-linux-x86_64-image.tar

x-process: &process
  image: ninebark:@VERSION@
  restart: unless-stopped
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # 30 s for running requests, and some for the disks.
  stop_grace_period: 60s
  depends_on:
    setup: {condition: service_completed_successfully}

x-gateway: &gateway
  <<: *process
  environment:
    # Set both, here or in the file .env, or read the generated ones: docker compose exec gateway-1 cat /secrets/credentials
    NINEBARK_ACCESS_KEY:
    NINEBARK_SECRET_KEY:

services:
  # Creates missing keys and certificates, and writes the configurations. It runs at each 'docker compose up'.
  setup:
    <<: *process
    restart: "no"
    depends_on: {}
    network_mode: none
    volumes: [authority:/var/lib/ninebark, config:/config, secrets:/secrets]
    entrypoint: [sh, -euc]
    command:
      - |
        umask 077
        random() { head -c "$$1" /dev/urandom | od -An -v -tx1 | tr -d ' \n'; }
        # Usage: save FILE. The file gets its name when it is complete.
        save() { cat >"$$1.new" && mv "$$1.new" "$$1"; }
        # Usage: certificate NAME ROLES
        certificate() {
          [ -e "/config/$$1.pem" ] ||
            ninebark cert issue --dir . --out /config --node "$$1" --roles "$$2" --host "localhost,$$1" --days 3650
        }

        [ -e /secrets/root.key ] || random 32 | save /secrets/root.key
        [ -e /secrets/credentials ] ||
          printf 'access-key=NB%s\nsecret-key=%s\n' "$$(random 9)" "$$(random 20)" | save /secrets/credentials
        [ -e ca.pem ] || { rm -f ca.key; ninebark cert init --dir .; }
        cp ca.pem /config/

        for number in 1 2 3 4; do
          certificate node-$$number storage
          save /config/node-$$number.yaml <<END
        data: /var/lib/ninebark
        disks: [/disks/1, /disks/2]
        cluster:
          node: node-$$number
          az: az-$$number
          listen: "0.0.0.0:9100"
          tls: {authority: /config/ca.pem, certificate: /config/node-$$number.pem, key: /config/node-$$number.key}
        END
        done

        for number in 1 2 3; do
          certificate gateway-$$number index,gateway
          save /config/gateway-$$number.yaml <<END
        data: /var/lib/ninebark
        listen: "0.0.0.0:9000"
        cluster:
          node: gateway-$$number
          nodes:
            - {name: node-1, address: "node-1:9100"}
            - {name: node-2, address: "node-2:9100"}
            - {name: node-3, address: "node-3:9100"}
            - {name: node-4, address: "node-4:9100"}
          index-replicas:
            - {name: gateway-1, address: "gateway-1:9200", az: az-1}
            - {name: gateway-2, address: "gateway-2:9200", az: az-2}
            - {name: gateway-3, address: "gateway-3:9200", az: az-3}
          credentials: /secrets/credentials
          tls: {authority: /config/ca.pem, certificate: /config/gateway-$$number.pem, key: /config/gateway-$$number.key}
        END
        done

  # To use drives of this machine, replace node-1-disk-1 and so on by their folders, and give these to user 10001.
  node-1:
    <<: *process
    command: [server, --config, /config/node-1.yaml, --roles, storage]
    volumes: ["config:/config:ro", "node-1:/var/lib/ninebark", "node-1-disk-1:/disks/1", "node-1-disk-2:/disks/2"]
  node-2:
    <<: *process
    command: [server, --config, /config/node-2.yaml, --roles, storage]
    volumes: ["config:/config:ro", "node-2:/var/lib/ninebark", "node-2-disk-1:/disks/1", "node-2-disk-2:/disks/2"]
  node-3:
    <<: *process
    command: [server, --config, /config/node-3.yaml, --roles, storage]
    volumes: ["config:/config:ro", "node-3:/var/lib/ninebark", "node-3-disk-1:/disks/1", "node-3-disk-2:/disks/2"]
  node-4:
    <<: *process
    command: [server, --config, /config/node-4.yaml, --roles, storage]
    volumes: ["config:/config:ro", "node-4:/var/lib/ninebark", "node-4-disk-1:/disks/1", "node-4-disk-2:/disks/2"]

  gateway-1:
    <<: *gateway
    command: [server, --config, /config/gateway-1.yaml, --roles, "index,gateway"]
    ports: ["127.0.0.1:9000:9000"]
    volumes: ["config:/config:ro", "secrets:/secrets", "gateway-1:/var/lib/ninebark"]
  gateway-2:
    <<: *gateway
    command: [server, --config, /config/gateway-2.yaml, --roles, "index,gateway"]
    ports: ["127.0.0.1:9010:9000"]
    volumes: ["config:/config:ro", "secrets:/secrets", "gateway-2:/var/lib/ninebark"]
  gateway-3:
    <<: *gateway
    command: [server, --config, /config/gateway-3.yaml, --roles, "index,gateway"]
    ports: ["127.0.0.1:9020:9000"]
    volumes: ["config:/config:ro", "secrets:/secrets", "gateway-3:/var/lib/ninebark"]

volumes:
  # The key of the certificate authority, which only setup reads.
  authority:
  config:
  # The root key, which encrypts all data, and the keys of the root account.
  secrets:
  node-1:
  node-1-disk-1:
  node-1-disk-2:
  node-2:
  node-2-disk-1:
  node-2-disk-2:
  node-3:
  node-3-disk-1:
  node-3-disk-2:
  node-4:
  node-4-disk-1:
  node-4-disk-2:
  gateway-1:
  gateway-2:
  gateway-3:
