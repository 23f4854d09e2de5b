# shellcheck shell=sh
cd "$1" || exit; export ballast="$2" limit="$3"; enter=
[ ! -e run/ballast/netns ] || enter="nsenter --net=run/ballast/netns"
{ timeout -k 5 60 $enter sh -c "$0"; [ $? != 124 ] || echo "(no end within 60 s)"; } 2>&1 | tail -c "$limit"
