# shellcheck shell=bash disable=SC2154
# `on_PLACE COMMAND...` runs a command in the surroundings that a suite names. `.ci/run` reads this file.

on_machine() { "$@"; }
# The command gets a network of its own, from which no node can dial out.
on_loopback() { unshare --net sh -c 'ip link set lo up && exec "$@"' sh "$@"; }
on_own_mounts() { on_loopback unshare --mount "$@"; }
on_offline() { on_loopback env npm_config_offline=true PIP_NO_INDEX=1 PIP_FIND_LINKS="$work/dapp/wheels" "$@"; }
on_newest_caddy() { env PATH="$work/newest-caddy/bin:$PATH" "$@"; }
on_cluster() { if [ -d "$shared" ]; then cluster exec env npm_config_offline=true "$@"; else "$@"; fi; }
on_podman() { env CONTAINERS_CONF="$containers" STORAGE_DRIVER=overlay "$@"; }
on_docker() { on_podman scripts/ci/with-docker docker.io/library/{node:24-bookworm-slim,postgres:15} -- "$@"; }
