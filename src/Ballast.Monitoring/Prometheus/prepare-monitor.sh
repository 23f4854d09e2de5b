# shellcheck shell=sh
PATH=$PATH:/usr/sbin:/sbin
getent passwd @user@ >/dev/null || useradd --system --user-group --no-create-home --home-dir "$1" --shell /bin/false @user@
install -d -m 750 -g @user@ "$1" "$1/etc" "$1/var" "$1/var/lib"
install -d -m 2750 -g @user@ "$1/@etc@"
install -d -m 700 -o @user@ "$1/@data@" "$1/@alertmanager_data@"
