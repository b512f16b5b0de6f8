# kubectl and restic 0.18.1, for the pods that take and restore backups; rclone, as a server for their copies.
FROM docker.io/library/debian:bookworm-slim
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates openssh-client rclone && rm -rf /var/lib/apt/lists/*
COPY kubectl restic /usr/local/bin/
