# shellcheck shell=sh
if [ ! -e @namespaces@/@switch@ ] || [ -z "$(ip -o link show up dev @switch@ 2>/dev/null)" ]; then
  @removal@
  ip netns add @switch@
  ip link add @switch@ type veth peer name machine netns @switch@
  ip -n @switch@ -batch - <<END
link add switch type bridge mcast_snooping 0
link set switch up
link set machine master switch up
END
  # What is sent to hosts that are no more must not look for them elsewhere.
  ip -batch - <<END
route replace unreachable @hosts@
address add @machine@/24 dev @switch@
link set @switch@ up
END
fi
ports=$(ip -n @switch@ -o link show)
plug_in() { # HOST SETUP-COMMAND: its port is the last thing that is made
  if [ ! -e @namespaces@/@switch@-$1 ] || ! echo "$ports" | grep -q " $1@.* master switch "; then
    [ ! -e @namespaces@/@switch@-$1 ] || ip netns del @switch@-$1
    ! echo "$ports" | grep -q " $1@" || ip -n @switch@ link del dev $1 || :
    ip netns add @switch@-$1
    ip -n @switch@ link add name $1 type veth peer name eth0 netns @switch@-$1
    nsenter --net=@namespaces@/@switch@-$1 sh -ec "$2"
  fi
  ip -n @switch@ link set dev $1 master switch up
}
