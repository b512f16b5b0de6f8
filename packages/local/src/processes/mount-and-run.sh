#!/bin/bash
# mount-and-run.sh [FILE OVER]... -- COMMAND...: mounts each file, then becomes the command.
# Bash, because other shells drop variables with unusual names.
while [ "$1" != -- ]; do
  PATH=/usr/bin:/bin mount --no-mtab --bind "$1" "$2" || exit 126
  shift 2
done
shift
exec "$@"
