# kubectl and restic, for the pods that take and restore backups; rclone, as a server for their copies.
FROM docker.io/library/debian:bookworm-slim
RUN apt-get update && apt-get install -y --no-install-recommends restic openssh-client rclone && rm -rf /var/lib/apt/lists/*
COPY kubectl /usr/local/bin/kubectl
