# shellcheck shell=sh
file=$1 size=$2 mode=$3 folder=$(dirname -- "$1")
mkdir -p -- "$folder"
new=$(mktemp -- "$folder/.ballast.XXXXXXXX")
trap 'rm -f -- "$new"' EXIT
trap 'exit 143' TERM HUP
cat >"$new"
[ "$(wc -c <"$new")" -eq "$size" ]
chmod "$mode" "$new"
sync "$new"
mv -fT -- "$new" "$file"
sync "$folder"
