#!/bin/sh
# Creates a cluster in the empty WINDLASS_DATA_DIR from the output of postgres-dump.sh. It runs a server of its own, so that
# neither the init scripts of an image nor an archive_command run.
# If WINDLASS_SKIP_ERRORS is set, it continues after a failed statement, and keeps all errors in the file load-errors.log.
read_header
: "${scratch:?}"
variable=${PGDATA-}
[ "${variable#"$PWD"}" = "$(setting pgdata)" ] ||
  fail "PGDATA has changed since this dump, whose cluster belongs in $PWD/$(setting directory)"
directory=$PWD/$(setting directory)
owner=$(setting owner)
PATH=$PATH:$(setting programs)
PGUSER=$(setting user)
# These options override the settings that the dump gives to roles and databases.
export PGUSER PGHOST="$scratch" PGPORT=5432 PGOPTIONS='-c statement_timeout=0 -c default_transaction_read_only=off'

as_owner() (
  cd /
  if [ "$(id -u)" != 0 ] || [ "${owner%:*}" = 0 ]; then
    "$@"
  elif switch=$(command -v gosu || command -v su-exec); then
    "$switch" "$owner" "$@"
  else
    setpriv --reuid "${owner%:*}" --regid "${owner#*:}" --clear-groups "$@"
  fi
)

create_cluster() (
  # initdb needs a name for its user. The official images bring this library for a user who has none.
  if ! id -un >/dev/null 2>&1; then
    echo "postgres:x:$(id -u):$(id -g)::$scratch:/bin/false" >"$scratch/passwd"
    export LD_PRELOAD=libnss_wrapper.so NSS_WRAPPER_PASSWD="$scratch/passwd" NSS_WRAPPER_GROUP=/etc/group
  fi
  [ "$(setting checksums)" = off ] || set -- --data-checksums
  as_owner initdb --pgdata "$directory" --username "$PGUSER" --auth trust --no-sync --encoding "$(setting encoding)" \
    --lc-collate "$(setting collate)" --lc-ctype "$(setting ctype)" "$@"
)

# initdb has created the first superuser, and nobody can drop it.
skip_first_role() {
  role=$(setting role)
  while IFS= read -r line && [ "$line" != "CREATE ROLE $role;" ]; do
    [ "$line" = "DROP ROLE IF EXISTS $role;" ] || printf '%s\n' "$line"
  done
  cat
}

# Prints the licence of TimescaleDB from the saved configuration files. The dumps of 0.3.0 do not have it among their settings.
saved_licence() {
  for name in postgresql.conf postgresql.auto.conf; do
    grep -F " $(setting directory)/$name" "$scratch/header" | sed -n 's/^-- file [0-7]* :\([^ ]*\) .*\.conf$/\1/p' | base64 -d
    echo
  done | sed -n '/^[[:space:]]*timescaledb\.license/p'
}

run_script() {
  LANGUAGE=en psql --no-psqlrc --quiet --echo-errors --dbname postgres --output /dev/null "$@" >"$scratch/echoed" 2>"$scratch/errors"
}

# Prints each error with the first line of its statement. It leaves out rows, passwords and connection strings.
summarise_errors() {
  sed -n -e '/^STATEMENT: /s/ PASSWORD .*//' -e '/^STATEMENT: /s/ CONNECTION .*//' -e '/^ERROR: /p' -e '/^STATEMENT: /p' "$scratch/errors"
}

mkdir -p "$directory"
restore_owner
# On one machine, only root can enter the state directory. The owner then reaches the cluster through an open descriptor.
if ! as_owner test -x "$directory"; then
  exec 9<"$directory"
  directory=/proc/self/fd/9
fi
create_cluster </dev/null
{ saved_licence && setting parameter; } >"$scratch/postgresql.conf"
restore_owner
as_owner postgres -D "$directory" -k "$scratch" -c config_file="$scratch/postgresql.conf" -c listen_addresses= -c lc_messages=C \
  -c fsync=off -c full_page_writes=off -c autovacuum=off -c max_worker_processes=0 >"$scratch/log" 2>&1 &
server=$!
await_server "$server" pg_isready

stops=on
[ -z "${WINDLASS_SKIP_ERRORS-}" ] || stops=off
status=0
skip_first_role | run_script --set "ON_ERROR_STOP=$stops" || status=$?
# psql exits with 3 after a failed statement.
[ "$status" != 3 ] || fail "$(summarise_errors | tail -n 2 | grep . || tail -n 3 "$scratch/errors")"
[ "$status" = 0 ] || fail "$(tail -n 3 "$scratch/errors")"
[ "$(tail -n 1 "$scratch/echoed")" = 'end of dump' ] || fail 'the dump is truncated'
# Without statistics, the first queries would get bad plans. This fails on an index whose function needs a search_path; autovacuum
# then analyses the other tables.
vacuumdb --all --analyze-only --quiet 2>/dev/null || true

kill -INT "$(head -n 1 "$directory/postmaster.pid")"
wait "$server" || fail "the server did not stop cleanly: $(tail -n 3 "$scratch/log")"
restore_files
if summarise_errors | grep . >&2; then
  (umask 077 && cat "$scratch/errors" >load-errors.log)
fi
restore_owner
sync -f .
