# shellcheck shell=sh
"$@"
code=$?
kill -0 "$PPID" 2>/dev/null || rm -rf "$PWD"
exit $code
