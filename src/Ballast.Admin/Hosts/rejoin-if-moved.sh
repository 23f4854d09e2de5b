# shellcheck shell=sh
# shellcheck disable=SC2154 # It is a part of supervise-daemon.sh.
if [ "$code" = 1 ] && ! kill -0 "$rejoin" 2>/dev/null; then
    @program@ rejoin --if-moved --root-dir @root@ &
    rejoin=$!
  fi
