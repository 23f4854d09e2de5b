# shellcheck shell=sh
chmod 700 "$0"; if [ "$(id -u)" = 0 ] && getent passwd etcd >/dev/null; then chown etcd:etcd "$0"; fi
