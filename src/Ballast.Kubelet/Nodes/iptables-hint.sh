# shellcheck shell=sh
ensure() {
    if command -v $1 >/dev/null
    then $1 -w 5 -t mangle -S $0 >/dev/null 2>&1 || $1 -w 5 -t mangle -N $0
    else nft list chain $2 mangle $0 >/dev/null 2>&1 || nft "add table $2 mangle; add chain $2 mangle $0"
    fi
}
ensure iptables ip && { [ ! -e /proc/net/if_inet6 ] || ensure ip6tables ip6; }
