#!/bin/sh
# The `windlass` that npm installs: runs the program on the Node.js 24 that was installed with it, whatever `node` is.
self=$0
while [ -L "$self" ]; do
  link=$(readlink "$self")
  case $link in /*) self=$link ;; *) self=${self%/*}/$link ;; esac
done
here=$(cd "${self%/*}" && pwd -P) || exit
program=${here%/*}/app/src/programs/windlass.mjs
# With this much room for new objects, a short command needs no garbage collection.
heap=--min-semi-space-size=32

# Some package managers install the one of every platform, and none of them runs without its C library, as on Alpine.
case $(uname -sm) in
  'Linux x86_64') platform=linux-x64 library=/lib64/ld-linux-x86-64.so.2 ;;
  'Linux aarch64') platform=linux-arm64 library=/lib/ld-linux-aarch64.so.1 ;;
  'Darwin x86_64') platform=darwin-x64 library=/usr/lib ;;
  *) platform=darwin-arm64 library=/usr/lib ;;
esac

# They are in the node_modules of this package or of one above it.
directory=$here
while [ -n "$directory" ] && [ -e "$library" ]; do
  for node in "$directory"/node_modules/node-*"$platform"/bin/node; do
    [ -x "$node" ] && exec "$node" "$heap" "$program" "$@"
  done
  directory=${directory%/*}
done

version=$(node --version 2>/dev/null)
case $version in
  v2[4-9].* | v[3-9][0-9].*) exec node "$heap" "$program" "$@" ;;
esac
echo "windlass needs Node.js 24 or newer, and found ${version:-none}: install it, or install windlass with its optional dependencies." >&2
exit 1
