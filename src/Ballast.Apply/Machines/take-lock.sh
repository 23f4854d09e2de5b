# shellcheck shell=sh
file=$1 me=$2 dead=$3 seconds=$4
exec 9>>"$file"
flock 9
now=$(cut -d. -f1 /proc/uptime)
read -r until holder <"$file" || true
if [ -z "$holder" ] || [ "$holder" = "$me" ] || [ "$holder" = "$dead" ] || [ "$until" -le "$now" ]
then echo "$((now + seconds)) $me" >"$file"
else echo "$until $holder"; fi
