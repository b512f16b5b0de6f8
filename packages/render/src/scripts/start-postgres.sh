#!/bin/sh
# Usage: start-postgres.sh SERVER PORT [ARGUMENT...]
# Runs PostgreSQL on the directory `postgres` in WINDLASS_DATA_DIR, and creates that cluster if there is none. If SERVER is the plain
# name `postgres`, the directories of the Debian and Red Hat packages are searched after the PATH.
# Each start gives the role `postgres` the password in PGPASSWORD, so that restored data accepts the present one.
set -eu
server=$1 port=$2 password=$PGPASSWORD
shift 2
unset PGPASSWORD
cd "$WINDLASS_DATA_DIR"

fail() {
  echo "$*" >&2
  exit 1
}

list_servers() {
  command -v "$server" || true
  [ "$server" != postgres ] || printf '%s\n' /usr/lib/postgresql/*/bin/postgres /usr/pgsql-*/bin/postgres | sort -rV
}

# Sets `programs` to the directory of the first server that can open the data.
choose_server() {
  wanted='' others=''
  [ ! -e postgres/PG_VERSION ] || wanted=$(cat postgres/PG_VERSION)
  while IFS= read -r candidate; do
    [ -x "$candidate" ] || continue
    version=$("$candidate" --version | sed 's/^[^0-9]*\([0-9]*\).*/\1/')
    programs=$(dirname "$(readlink -f "$candidate")")
    [ "${wanted:-$version}" != "$version" ] || return 0
    others="$others $version"
  done <<END
$(list_servers)
END
  [ -n "$others" ] ||
    fail "PostgreSQL${wanted:+ $wanted} is not installed: $server was not found. Install it (apt install postgresql), or set the path of its server in run."
  fail "The data in $PWD/postgres is of PostgreSQL $wanted, but the installed server has version$others. The data is unchanged. Install version $wanted, or convert the data with pg_upgrade."
}

# Sets `data` to the path by which the server reaches a directory, and `switch` to the command that gives up root.
# Other users cannot enter the state directory, so the server then reaches its data through an open descriptor.
open_data() {
  data=$PWD/$1 switch=''
  [ "$(id -u)" = 0 ] || return 0
  if [ "$(stat -c %u "$1/")" = 0 ]; then
    user=postgres
    id "$user" >/dev/null 2>&1 || user=nobody
    chown -Rh "$user:" "$1/"
  fi
  exec 9<"$1"
  data=/proc/self/fd/9
  switch="setpriv --reuid $(stat -c %u "$1/") --regid $(stat -c %g "$1/") --clear-groups --no-new-privs env --chdir=/"
}

# An interrupted initdb must not leave a directory that looks like a cluster.
create_cluster() {
  rm -rf postgres.new
  other=$(find . -maxdepth 3 \( -name PG_VERSION -o -path './postgres/*' \) -print -quit)
  [ -z "$other" ] ||
    fail "$PWD/postgres holds no cluster, but $other exists. The data is unchanged. Move the cluster to that directory."
  mkdir -m 700 postgres.new
  open_data postgres.new
  $switch env LC_ALL=C.UTF-8 "$programs/initdb" --pgdata "$data" --username postgres --encoding UTF8 --auth reject >/dev/null
  echo 'host all all 127.0.0.1/32 scram-sha-256' >postgres.new/pg_hba.conf
  sync postgres.new/pg_hba.conf
  mv -T postgres.new postgres
}

choose_server
[ -e postgres/PG_VERSION ] || create_cluster
open_data postgres
printf "ALTER ROLE postgres PASSWORD '%s'\n" "$password" |
  $switch "$programs/postgres" --single -D "$data" "$@" -c exit_on_error=on -c password_encryption=scram-sha-256 \
    -c default_transaction_read_only=off -c log_statement=none -c log_min_duration_statement=-1 \
    -c log_min_error_statement=panic template1 >/dev/null
# shellcheck disable=SC2086
exec $switch "$programs/postgres" -D "$data" "$@" -p "$port" -c listen_addresses=127.0.0.1 -c unix_socket_directories=
