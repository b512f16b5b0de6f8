#!/bin/sh
# Runs beside a Sentinel, and keeps the last known address of each pod in the file that it and Redis see as /etc/hosts.
# Takes the variables of start-redis.sh.
#
# Both programs stand still while they resolve a name, and a Sentinel that has stood still for 2 s refuses to elect a master
# for 30 s. Queries go unanswered just when an election is due: the machine that failed may also have run a DNS server.
set -u
cd /run/redis || exit
domain=$(sed -n 's/^search.* svc\.\([^ ]*\).*/\1/p' /etc/resolv.conf)
export RES_OPTIONS='timeout:1 attempts:1'
while :; do
  for host in $WINDLASS_POD_HOSTS; do
    # The file does not have the full name, so this asks DNS.
    found=$(getent hosts "$host.$domain.") && printf '%-45s %s\n' "${found%% *}" "$host" >"hosts.of-$host"
  done
  # A mounted file cannot be replaced. Its lines have a fixed width, so it is overwritten without ever being empty.
  entries=$(cat hosts.*)
  printf '%s\n' "$entries" 1<>hosts
  sleep 2
done
