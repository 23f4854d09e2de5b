# shellcheck shell=sh
awk '/32 host LOCAL/ { print last } { last = $2 }' /proc/net/fib_trie
[ ! -e /proc/net/if_inet6 ] || sed -E 's/ .*//; s/..../&:/g; s/:$//' /proc/net/if_inet6
