# The images of Windlass: one for each program, and the stand-in for services whose images are not public.
#
#   npm run images                                                 (or, for one of them:)
#   docker build -f Containerfile --target node -t windlass/node .
#   buildah bud  -f Containerfile --target node -t windlass/node .
#
# An image holds Node, the libraries it is linked to and one program, bundled with what it needs: no shell, no package
# manager. It runs as user 1000 on a read-only root and writes to /data and /tmp alone. docs/reference/images.md says more.

FROM docker.io/library/node:24-bookworm-slim AS manifests
COPY . /source
# What decides the dependencies, alone: they are only reinstalled when one of these files changes.
RUN cd /source && mkdir /manifests && cp --parents package.json package-lock.json .npmrc packages/*/package.json /manifests

FROM docker.io/library/node:24-bookworm-slim AS build
WORKDIR /build
COPY --from=manifests /manifests ./
RUN npm ci --ignore-scripts
COPY . .
ARG WINDLASS_COMMIT
RUN for image in chain detect stand-in; do node scripts/build/bundle-image.ts $image || exit; done && node scripts/build/build.ts

# Node with the libraries it is linked to, under their own paths, which differ between architectures.
FROM docker.io/library/node:24-bookworm-slim AS node-files
RUN node=$(command -v node) && mkdir -p /root-files/data /root-files/tmp /root-files/etc \
 && cp --parents --dereference "$node" $(ldd "$node" | grep -o '/[^ ]*') /root-files \
 && echo 'node:x:1000:1000::/data:/sbin/nologin' >/root-files/etc/passwd \
 && echo 'node:x:1000:' >/root-files/etc/group \
 && chmod 1777 /root-files/tmp && chown 1000:1000 /root-files/data

FROM scratch AS runtime
COPY --from=node-files /root-files /
USER 1000:1000
WORKDIR /app
ENV NODE_ENV=production WINDLASS_DATA_DIR=/data WINDLASS_LISTEN_HOST=0.0.0.0

# The command, for pipelines and machines without Node.js. It works on what is mounted at /data.
FROM runtime AS windlass
COPY --from=build /build/dist/windlass ./
WORKDIR /data
ENTRYPOINT ["/usr/local/bin/node", "/app/app/src/programs/windlass.mjs"]

FROM windlass AS watcher
ENTRYPOINT ["/usr/local/bin/node", "/app/app/src/programs/watcher.mjs"]

FROM runtime AS stand-in
COPY --from=build /build/dist/images/stand-in ./
ENTRYPOINT ["/usr/local/bin/node", "src/programs/stand-in.mjs"]

FROM runtime AS detector
COPY --from=build /build/dist/images/detect ./
ENTRYPOINT ["/usr/local/bin/node", "src/programs/detector.mjs"]

FROM runtime AS chain
COPY --from=build /build/dist/images/chain ./

FROM chain AS traffic
ENTRYPOINT ["/usr/local/bin/node", "src/programs/traffic.mjs"]

FROM chain AS node
ENTRYPOINT ["/usr/local/bin/node", "src/programs/node.mjs"]
