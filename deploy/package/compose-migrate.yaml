# Replaces a service 'minio' by Ninebark. The first 'docker compose up' copies the users and buckets from MinIO's volume, which
# is mounted read-only, and starts the service only when both stores are equal. See deploy/docs/start/MINIO.md.
# Load the image first: docker load -i ninebark-@VERSION@-linux-x86_64-image.tar

x-root-user: &root-user
  MINIO_ROOT_USER: ${MINIO_ROOT_USER:?name the root user of MinIO in the file .env}
  MINIO_ROOT_PASSWORD: ${MINIO_ROOT_PASSWORD:?put the password of that user into the file .env}

# Docker would otherwise keep the whole log.
x-logging: &logging {driver: json-file, options: {max-size: 10m, max-file: "5"}}

services:
  minio:
    image: ninebark:@VERSION@-minio
    logging: *logging
    command: server /data
    restart: unless-stopped
    environment: *root-user
    ports: ["127.0.0.1:9000:9000"]
    volumes: ["ninebark-data:/data"]
    depends_on:
      migrate: {condition: service_completed_successfully}
      old-minio: {condition: service_completed_successfully}

  # MinIO writes to its folder at each start, and applies lifecycle rules there. So it runs on a temporary copy.
  old-minio:
    image: ${MINIO_IMAGE:?name the image of MinIO that you have used so far in the file .env}
    logging: *logging
    init: true
    environment: *root-user
    networks: [migration]
    volumes: ["minio-data:/old:ro", "minio-copy:/copy", "ninebark-data:/new:ro"]
    entrypoint:
      - sh
      - -ec
      - |
        rm -rf /copy/data
        if [ -e /new/.migration-finished ]; then exit 0; fi
        if [ ! -e /old/.minio.sys ]; then echo "Found no data of MinIO in the old volume. Is its name correct?"; exit 1; fi
        cp -a /old /copy/data
        minio server /copy/data &
        until [ -e /new/.migration-finished ]; do kill -0 $$!; sleep 1; done
        kill $$!
        wait
        rm -rf /copy/data

  migrate:
    image: ninebark:@VERSION@-minio
    logging: *logging
    init: true
    environment:
      <<: *root-user
      # Set this to 'yes' to go on without the users, buckets or settings that the log has listed as not copied.
      ACCEPT_OMISSIONS: ${ACCEPT_OMISSIONS:-no}
    networks: [migration]
    volumes: ["ninebark-data:/data"]
    depends_on: [old-minio]
    entrypoint:
      - bash
      - -ec
      - |
        if [ -e /data/.migration-finished ]; then exit 0; fi
        set -o pipefail
        old=http://old-minio:9000
        export AWS_ACCESS_KEY_ID=$$MINIO_ROOT_USER AWS_SECRET_ACCESS_KEY=$$MINIO_ROOT_PASSWORD
        fail() { echo "The migration has stopped: $$1"; exit 1; }
        omitted() { [ "$$ACCEPT_OMISSIONS" = yes ] || fail "to go on without what is listed above, set ACCEPT_OMISSIONS=yes."; }
        copy() { ninebark migrate "$$@" --from $$old || { [ $$? = 3 ] && omitted; } || fail "see the messages above."; }

        # The name of a container that has ended is unknown, which curl reports with the status 6.
        until curl -fs --noproxy '*' $$old/minio/health/cluster; do [ $$? != 6 ] || fail "see the log of old-minio."; sleep 1; done
        minio server /data 2> >(grep -v ' INFO ') &
        until mc ping local >/dev/null 2>&1; do kill -0 $$!; sleep 1; done
        if [ ! -e /data/.migration-copied ]; then
          curl -fsS --noproxy '*' --retry 10 --aws-sigv4 aws:amz:us-east-1:s3 --user "$$MINIO_ROOT_USER:$$MINIO_ROOT_PASSWORD" \
            -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' -o /dev/shm/iam.zip $$old/minio/admin/v3/export-iam &&
            ninebark migrate iam /dev/shm/iam.zip --root-user "$$MINIO_ROOT_USER" | tee /tmp/users &&
            ! grep -q '^no counterpart' /tmp/users || omitted
          copy --public --delete --yes
          copy verify --metadata
          touch /data/.migration-copied
        fi
        ninebark migrate finish --from $$old || { rm /data/.migration-copied; fail "see the messages above."; }
        kill $$!
        wait
        touch /data/.migration-finished
        sync /data

networks:
  # Applications cannot reach these two servers, and the copy of MinIO cannot delete anything in a remote tier or a replica.
  migration: {internal: true}

volumes:
  minio-data:
  minio-copy:
  ninebark-data:
