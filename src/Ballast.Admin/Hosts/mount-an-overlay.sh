# shellcheck shell=sh
# shellcheck disable=SC2164 # It runs with sh -e.
probe=$(mktemp -d -p "$1")
trap 'rm -rf "$probe"' EXIT
cd "$probe"
mkdir lower upper work merged
unshare --mount sh -c 'mount -t overlay -o lowerdir=lower,upperdir=upper,workdir=work overlay merged && touch merged/file'
