# shellcheck shell=sh
folder=$1; shift
exec 3<&0
"$@" </dev/null 3<&- >server.log 2>&1 &
server=$!
exec 2>/dev/null
{ read -r _ || rm -rf "$folder"; kill -KILL "$server"; } <&3 &
exec 3<&-
wait "$server"
