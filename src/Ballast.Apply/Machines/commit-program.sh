# shellcheck shell=sh
upload=$1 home=$2
if [ ! -x "$home/ballast" ]; then
  sync -f "$upload"
  mv -T "$upload/$(basename "$home")" "$home"
fi
chmod 755 "$(dirname "$home")"
rm -rf "$upload"
[ ! -x "$home/register" ] || "$home/register"
[ "$(readlink -f /usr/bin/ballast)" = "$(readlink -f "$home/ballast")" ] || ln -sfn "$home/ballast" /usr/bin/ballast
sync "$(dirname "$home")" /usr/bin
