# shellcheck shell=sh
# Twice a day, hosts with a CA key renew the certificates that are due. This loop ends when the script does.
renew() {
  trap '! kill -0 "$RENEWAL_OF" 2>/dev/null || start_over' EXIT
  ticks=0
  while sleep 30 && kill -0 "$RENEWAL_OF" 2>/dev/null; do
    if [ $((ticks % 1440)) = 0 ] && { [ -e @ca_key@ ] || [ -e @etcd_ca_key@ ]; }; then
      @program@ certs renew all --due --root-dir @root@
    fi
    ticks=$((ticks + 1))
  done
  exit
}
[ -z "$RENEWAL_OF" ] || renew
