# Ninebark in one container. Load the image first: docker load -i ninebark-@VERSION@-linux-x86_64-image.tar
services:
  ninebark:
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
    ports:
      - "127.0.0.1:9000:9000"
    environment:
      # Set both, here or in the file .env, or read the generated ones: docker compose exec ninebark cat credentials
      NINEBARK_ACCESS_KEY:
      NINEBARK_SECRET_KEY:
    volumes:
      - data:/var/lib/ninebark

volumes:
  data:
