#!/bin/sh
# This file comes before each script of a preset. A dump begins with a header, which holds settings and the small files of
# WINDLASS_DATA_DIR. Its lines are comments in SQL:
#   -- setting NAME VALUE
#   -- directory|file|link MODE CONTENT PATH    CONTENT is a colon and Base64
#   -- end of header
set -eu

fail() {
  echo "$*" >&2
  exit 1
}

cd "$WINDLASS_DATA_DIR"
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
trap 'exit 1' INT TERM PIPE

# secret NAME: prints a variable, or else the file that NAME_FILE names, as the official images read them.
secret() {
  value='' file=''
  eval "value=\${$1-} file=\${$1_FILE-}"
  if [ -n "$value" ]; then printf '%s\n' "$value"; elif [ -n "$file" ]; then cat "$file"; fi
}

# find_server NAME FILE: prints the directory with the lock file of the running server.
find_server() {
  found=$(find . -maxdepth 4 -name "$2" -size +0 2>/dev/null) || true
  [ -n "$found" ] || fail "no $1 runs on data in $PWD; check dataPath, or the paths of the backup"
  [ -f "$found" ] || fail "$PWD has several files named $2; remove those of servers that do not run"
  dirname "$found"
}

write_setting() {
  printf -- '-- setting %s %s\n' "$1" "$2"
}

# write_files EXPRESSION...: ends the header with all files below 1 MiB, except for logs and what the expression of `find` matches.
write_files() {
  find . -mindepth 1 \( "$@" -o -name lost+found -o -name '*.log' -o -name '*.log.*' -o -name '*.lock' -o -name '*.pid' \) -prune \
    -o \( -type d -o -type l -o -type f -size -2048 \) -print >"$scratch/files"
  while IFS= read -r path; do
    if [ -L "$path" ]; then
      kind='link' content=$(readlink "$path" | base64 -w 0)
    elif [ -d "$path" ]; then
      kind='directory' content=''
    else
      kind='file' content=$(base64 -w 0 "$path")
    fi
    printf -- '-- %s %s :%s %s\n' "$kind" "$(stat -c %a "$path")" "$content" "$path"
  done <"$scratch/files"
  echo '-- end of header'
}

# Reads the header, and leaves the rest of the dump on the standard input.
read_header() {
  while IFS= read -r line; do
    [ "$line" != '-- end of header' ] || return 0
    printf '%s\n' "$line" >>"$scratch/header"
  done
  fail 'the dump is truncated'
}

setting() {
  sed -n "s/^-- setting $1 //p" "$scratch/header"
}

restore_files() {
  while read -r _ kind mode content path; do
    case $kind in
      directory) mkdir -p "$path" ;;
      file) printf %s "${content#:}" | base64 -d >"$path" ;;
      link) ln -sfn "$(printf %s "${content#:}" | base64 -d)" "$path" ;;
    esac
    case $kind in directory | file) chmod "$mode" "$path" ;; esac
  done <"$scratch/header"
}

# Gives the data to the user who owned it. The official images start as root, and run their server as another user.
restore_owner() {
  [ "$(id -u)" != 0 ] || chown -Rh "$(setting owner)" . "$scratch"
}

# await_server PID COMMAND...: waits until the command succeeds.
await_server() {
  pid=$1
  shift
  until "$@" >/dev/null 2>&1 </dev/null; do
    kill -0 "$pid" 2>/dev/null || fail "the server did not start: $(tail -n 3 "$scratch/log")"
    sleep 0.2
  done
}
