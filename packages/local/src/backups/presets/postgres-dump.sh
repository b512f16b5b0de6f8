#!/bin/sh
# Prints all databases, roles and configuration files of the PostgreSQL that runs on WINDLASS_DATA_DIR, as a script for psql.
directory=$(find_server PostgreSQL postmaster.pid)
programs=$(dirname "$(sed 's/ ".*//' "$directory/postmaster.opts")")
PATH=$programs:$PATH

# The lock file has the address of this very server. The variables might name another one.
PGPORT=$(sed -n 4p "$directory/postmaster.pid")
PGHOST=$(sed -n 5p "$directory/postmaster.pid")
case $PGHOST in
  '') PGHOST=localhost ;;
  [!/@]*) PGHOST=$PWD/$directory/$PGHOST ;;
esac
PGUSER=${PGUSER:-$(secret POSTGRES_USER)}
PGPASSWORD=${PGPASSWORD:-$(secret POSTGRES_PASSWORD)}
export PGHOST PGPORT PGUSER PGPASSWORD

# After a power cut, the port is open while the server still recovers. pg_isready then exits with 1.
for _ in $(seq 600); do
  status=0
  pg_isready --quiet || status=$?
  [ "$status" = 1 ] || break
  sleep 1
done

query() {
  psql --no-psqlrc --no-password --no-align --tuples-only --dbname template1 --command "$1"
}

# Without a name, initdb calls the superuser after the user of the system.
[ -n "$PGUSER" ] || query 'select' >/dev/null 2>&1 || PGUSER=postgres

unsupported=$(query "
  select 'a standby' where pg_is_in_recovery()
  union all select 'the tablespace ' || spcname from pg_tablespace where spcname not in ('pg_default', 'pg_global')
  union all select 'the database ' || datname || ', which allows no connections'
    from pg_database where not datallowconn and datname <> 'template0'")
[ -z "$unsupported" ] || fail "the preset cannot restore $unsupported"

variable=${PGDATA-}
write_setting pgdata "${variable#"$PWD"}"
write_setting directory "$directory"
write_setting owner "$(stat -c %u:%g "$directory")"
write_setting programs "$programs"
query "
  select '-- setting ' || unnest(array[
    'user ' || rolname, 'role ' || quote_ident(rolname), 'checksums ' || current_setting('data_checksums'),
    'encoding ' || pg_encoding_to_char(encoding), 'collate ' || datcollate, 'ctype ' || datctype])
  from pg_roles, pg_database where pg_roles.oid = 10 and datname = 'template0'
  union all select '-- setting parameter ' || name || ' = ''' || replace(setting, '''', '''''') || ''''
  from pg_settings where source in ('configuration file', 'command line')
    and (name in ('shared_preload_libraries', 'max_locks_per_transaction') or name like '%.%')
  -- pg_settings lists this one only in a database that has the extension.
  union all select '-- setting parameter timescaledb.license = ' || quote_literal(licence)
  from current_setting('timescaledb.license', true) as licence where licence <> ''"
write_files -type d \( -name base -o -name global -o -name 'pg_*' \) ! -path "$directory" -o -name PG_VERSION \
  -o -name postmaster.opts -o -name current_logfiles -o -name 'backup_label*' -o -name '*.signal' -o -path '*/log/*'
# Without --clean, the settings and privileges of the databases postgres and template1 would be missing.
pg_dumpall --no-password --clean --if-exists
printf '%s\n' '\echo end of dump'
