# shellcheck shell=sh
set -e
[ ! -x "$1/register" ] || "$1/register" --remove
gone=$(mktemp -d "$(dirname "$1")/.upload-XXXXXXXX")
mv "$1" "$gone"
sync "$(dirname "$1")"
rm -rf "$gone"
