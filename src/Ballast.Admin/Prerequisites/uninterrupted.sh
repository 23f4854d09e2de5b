# shellcheck shell=sh
{ errors=$( { output=$("$@" 3>&-); code=$?; $BALLAST_AFTERWARDS >/dev/null || code=1; printf '%s\n' "$output" >&3; exit $code; } 2>&1 ); } 3>&1
code=$?; printf %s "$errors" >&2; exit $code
