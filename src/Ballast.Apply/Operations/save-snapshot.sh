# shellcheck shell=sh
folder=$(mktemp -d /var/tmp/ballast-snapshot.XXXXXXXX)
trap 'rm -rf "$folder"' EXIT
trap 'exit 143' TERM
ballast etcd snapshot "$@" --root-dir / "$folder/snapshot.db" >/dev/null
cat "$folder/snapshot.db"
