# shellcheck shell=sh
echo 1000 >/proc/self/oom_score_adj
{ echo 10 >/proc/self/autogroup; } 2>/dev/null
exec nice -n 10 "$@"
