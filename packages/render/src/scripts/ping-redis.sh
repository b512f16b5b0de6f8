#!/bin/sh
# Succeeds if a Redis or a Sentinel of this pod answers:
#   PORT [PROXY_PORT]
# With the second port, the proxy must also lead to a master, and this pod's Redis must have that master's data.
set -eu
# The mounted file may already have a newer password than the server. Only a custom `pod.command` leaves no copy.
for file in /run/secrets/windlass/password /run/redis/first-password; do
  [ ! -f "$file" ] || REDISCLI_AUTH=$(cat "$file")
done
export REDISCLI_AUTH
# The probe's own timeout ends only this shell. While a child holds its output, containerd reports nothing, and the pod stays ready.
query() { timeout 3 redis-cli -h 127.0.0.1 -p "$@"; }
fail() {
  echo "$1"
  exit 1
}
reply=$(query "$1" ping) || fail "port $1 does not answer PING within 3 s"
case $reply in 'ERR unknown command'*) fail 'the election of a master has not ended; the log says what it waits for' ;; esac
[ "$reply" = PONG ] || fail "port $1 answers PING with: $reply"
[ $# -gt 1 ] || exit 0
query "$2" ping | grep -qE '^(PONG|NOAUTH)' || fail 'the proxy reaches no master'
query "$WINDLASS_REDIS_PORT" role | grep -qxE 'master|connected' || fail 'this replica is not in sync with the master'
