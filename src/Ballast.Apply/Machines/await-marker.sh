# shellcheck shell=sh
for _ in $(seq 600); do [ ! -e "$1" ] || exit 0; sleep 0.1; done
echo "it did not begin to listen" >&2; exit 1
