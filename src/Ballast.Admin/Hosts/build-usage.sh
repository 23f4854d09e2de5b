# shellcheck shell=sh
build=$1/; cd "$2" || exit
grep -RqsF -D skip "$1" etc/kubernetes etc/systemd/system etc/cron* etc/keepalived var/spool/cron usr/local/lib/ballast && exit
grep -qsF "$build" /proc/[0-9]*/maps && exit
find usr/bin usr/local/bin usr/local/sbin etc/alternatives opt/ballast -maxdepth 1 -type l -exec readlink -f {} + |
  sed 's|$|/|' | grep -qF "$build" && exit
{ dpkg-query --search "${build}ballast" || rpm -qf "${build}ballast"; } >/dev/null && exit
echo unused
