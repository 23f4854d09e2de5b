# shellcheck shell=sh
for tool in flock tar gzip; do
  command -v $tool >/dev/null || { echo "it lacks the program $tool: install that first" >&2; exit 1; }
done
[ -d /run/systemd/system ] || { echo "systemd does not run on it" >&2; exit 1; }
# Only x86 has "flags". Of what x86-64-v2 adds, SSE 4.2 came last.
if grep -qs '^flags' /proc/cpuinfo && ! grep -qw sse4_2 /proc/cpuinfo; then
  echo "its processor lacks x86-64-v2, which ballast needs: give a virtual machine the CPU type host or x86-64-v3" >&2
  exit 1
fi
folder=$1
until [ -d "$folder" ]; do folder=$(dirname "$folder"); done
if findmnt -no OPTIONS -T "$folder" 2>/dev/null | tail -n 1 | grep -qw noexec; then
  mount=$(findmnt -no TARGET -T "$folder" | tail -n 1)
  echo "$mount is mounted noexec, so ballast cannot run from $(dirname "$1"):" \
    "run mount -o remount,exec $mount, and take noexec out of its line in /etc/fstab" >&2
  exit 1
fi
uname -m
if [ ! -x "$1/ballast" ]; then echo absent
elif [ "$(readlink -f /usr/bin/ballast)" = "$(readlink -f "$1/ballast")" ]; then echo default
else echo present; fi
