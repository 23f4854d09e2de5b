# shellcheck shell=sh
DEBUGINFOD_URLS='' timeout -s KILL 20 "$0" -n 100 -p "$1" 2>&1
[ $? != 137 ] || { kill -CONT "$1"; echo "@timed_out@"; }
