# shellcheck shell=bash
# Measures the CPU time of a step with a control group, which also counts its daemons. This needs root on Linux. `.ci/run` reads this file.

# own_cpu_group: prints the folder of the version 2 control group of this process.
own_cpu_group() {
  local mount
  mount=$(awk '$3 == "cgroup2" { print $2; exit }' /proc/mounts) && [ -n "$mount" ] && echo "$mount$(sed -n 's/^0:://p' /proc/self/cgroup)"
}

# new_cpu_group: makes a group below the own one, and prints its folder. Prints nothing where that is not possible.
new_cpu_group() {
  local parent
  parent=$(own_cpu_group) && mktemp -d "$parent/ci-step-XXXXXX"
} 2>/dev/null

# in_cpu_group GROUP COMMAND...: runs a command in a group, if there is one.
in_cpu_group() (
  [ -z "$1" ] || echo $BASHPID >"$1/cgroup.procs"
  "${@:2}"
)

# close_cpu_group GROUP: prints the CPU seconds of a group, and removes it unless processes remain.
close_cpu_group() {
  [ -n "$1" ] || return 0
  awk '$1 == "usage_usec" { printf "%.0f", $2 / 1e6 }' "$1/cpu.stat"
  rmdir "$1" 2>/dev/null
}
