#!/bin/bash
# isolate.sh STEP... -- COMMAND...: prepares new network and mount namespaces, and runs the command in them.
#   cover DIRECTORY    lays an empty directory over this one
#   show NAME AS       shows a directory from below the last cover again
#   bind SOURCE OVER   lays one directory over another
#   hide SOCKET        makes a socket unreachable
# Bash, because other shells drop variables with unusual names.
system() { PATH=/usr/sbin:/sbin:/usr/bin:/bin "$@"; }

system ip link set lo up || exit 126
while [ "$1" != -- ]; do
  case $1 in
    cover) cd "$2" && system mount --no-mtab -t tmpfs tmpfs "$2" && shift 2 ;;
    # The working directory is still the covered one.
    show) system mkdir "$PWD/$3" && system mount --no-mtab --no-canonicalize --rbind "./$2" "$PWD/$3" && shift 3 ;;
    bind) system mount --no-mtab --bind "$2" "$3" && shift 3 ;;
    hide) { [ ! -S "$2" ] || system mount --no-mtab --bind /dev/null "$2" || [ ! -S "$2" ]; } && shift 2 ;;
    *) false ;;
  esac || exit 126
done
shift
cd / || exit 126
# The shell stays, because the first process of a PID namespace must reap orphans.
"$@"
exit
