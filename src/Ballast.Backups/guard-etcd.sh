# shellcheck shell=sh
exec 3<&0 >>etcd.log 2>&1
"$@" </dev/null 3<&- &
etcd=$!
{ read -r how || how=KILL; kill -"$how" "$etcd"; } <&3 &
exec 3<&-
wait "$etcd"
