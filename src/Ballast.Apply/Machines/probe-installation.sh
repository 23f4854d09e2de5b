# shellcheck shell=sh
for tool in flock tar gzip; do
  command -v $tool >/dev/null || { echo "it lacks the program $tool: install that first" >&2; exit 1; }
done
[ -d /run/systemd/system ] || { echo "systemd does not run on it" >&2; exit 1; }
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
