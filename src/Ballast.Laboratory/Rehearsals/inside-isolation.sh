# shellcheck shell=sh
folder=$PWD
ip link set lo up && mount -t tmpfs -o mode=755 run /run && mkdir -p "$folder" && mount -c --bind . "$folder" || exit 125
"$@"
exit $?
