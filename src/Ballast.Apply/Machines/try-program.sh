# shellcheck shell=sh
why=$("$1" --version 2>&1 >/dev/null) && exit
why=$(echo "$why" | head -n 1)
! systemctl is-active --quiet fapolicyd 2>/dev/null || why="$why; @advice@"
echo "ballast cannot run on it: $why" >&2
exit 1
