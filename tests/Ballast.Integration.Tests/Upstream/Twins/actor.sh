# What the twins' containers, hooks and probes run. Each notes what happens to it in its pod's journal, which is on the node.
#   main NAME PORT ON_TERM RUN...   each run does the next RUN, and the last one again: stay, sick, oom, or an exit code
#   hook NAME KIND SECONDS CODE
role=$1 name=$2
shift 2
journal=/twins/$POD/journal
note() { echo "$name $*" >>$journal; }
end() { note end $1; exit $1; }

if [ $role = hook ]; then
  note $1
  sleep $2
  echo "said by $1"
  exit $3
fi

view() {
  env | sort | sed 's/^/env /'
  echo "hostname $(hostname), $(id), in $(pwd), umask $(umask)"
  # Upstream empties the file for a moment whenever another container of the pod starts.
  until sed 's/^/hosts /' /etc/hosts | grep .; do sleep 1; done
  sed 's/^/resolv.conf /' /etc/resolv.conf
  grep -E '^(Cap(Eff|Bnd)|NoNewPrivs|Seccomp):' /proc/self/status
  grep -sH . /proc/self/oom_score_adj /sys/fs/cgroup/memory/memory.limit_in_bytes /sys/fs/cgroup/cpu/cpu.cfs_quota_us \
    /sys/fs/cgroup/cpu/cpu.shares /sys/fs/cgroup/memory.max /sys/fs/cgroup/cpu.max /sys/fs/cgroup/cpu.weight
  awk '{ match($4, /size=[0-9]+k/); print "mount", $2, $3, substr($4, 1, 2), substr($4, RSTART, RLENGTH) }' /proc/mounts | sort
  find /v /var/run/secrets /dev/termination-log /etc/hosts 2>/dev/null | sort | xargs stat -c 'file %n %A %u:%g'
  find -L /v -type f ! -path '*/..*' 2>/dev/null | sort | xargs -r grep -sH .
}

on_term() {
  note term
  rm -f $www/ready
  case $on_term in
    ignore) ;;
    slow) sleep 2; end 0 ;;
    *) end $on_term ;;
  esac
}

port=$1 on_term=$2 www=/twins/$POD/$name
shift 2
trap on_term TERM
note start
run=$(grep -c "^$name start" $journal)
shift $((run < $# ? run - 1 : $# - 1))
mkdir -p $www/folder
touch $www/ready
if [ $1 = sick ]; then rm -f $www/alive; else touch $www/alive; fi
httpd -f -p $port -h $www &
view
echo "run $run of $name"
case $1 in
  stay | sick) while :; do sleep 1000 & wait $!; done ;;
  oom) exec tail /dev/zero ;;
  *) sleep 2; [ $1 = 2 ] || printf 'last words of run %s' $run >/dev/termination-log; end $1 ;;
esac
