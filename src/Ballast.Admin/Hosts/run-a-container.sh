# shellcheck shell=sh
# shellcheck disable=SC2164 # It runs with sh -e.
probe=$(mktemp -d)
trap 'rmdir "$probe/rootfs" && rm -rf "$probe"' EXIT
cd "$probe"
mkdir rootfs
"$1" spec
sed -i 's/"terminal": true/"terminal": false/; s/"sh"/"true"/; s|"linux": {|&"cgroupsPath": "/ballast-probe-'$$'",|' config.json
unshare --mount sh -ec '
  mount -t tmpfs tmpfs rootfs
  for folder in bin lib lib64 usr; do
    [ ! -d /$folder ] || { mkdir rootfs/$folder; mount --rbind /$folder rootfs/$folder; }
  done
  "$0" --root state run probe' "$1" </dev/null
