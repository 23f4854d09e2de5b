# Gives a worker upstream's kubelet and kube-proxy in place of Ballast's. Its containerd, CNI configuration and routes stay.
#   swap.sh NODE ADDRESS API_SERVER
node=$1 address=$2 server=$3
rm /etc/kubernetes/manifests/*
while pgrep -f '/(kube-proxy|load-balancer) \1' >/dev/null; do sleep 1; done
systemctl disable --now kubelet
for table in $(nft list tables | grep -o 'ip6\? kube-proxy.*' | tr ' ' :); do nft delete table $(echo $table | tr : ' '); done

sh /srv/twins/spare-kernel.sh
# Upstream refuses by ICMP. Redirects to the router use up the kernel's rate limit for that, and a refusal would look like a drop.
echo 0 >/proc/sys/net/ipv4/icmp_ratelimit
sed "s#server: .*#server: https://$server:6443#" /etc/kubernetes/kubelet.conf >/srv/kubelet.conf
# The feature gate is for the restart backoff that Ballast has by default. Frequent syncs make the status show that backoff in time.
systemd-run --unit upstream-kubelet /srv/kubelet --kubeconfig=/srv/kubelet.conf --config=/var/lib/kubelet/config.yaml \
  --hostname-override="$node" --node-ip="$address" --container-runtime-endpoint=unix:///run/ballast/containerd/containerd.sock \
  --cgroup-driver=systemd --fail-swap-on=false --fail-cgroupv1=false --feature-gates=ReduceDefaultCrashLoopBackOffDecay=true \
  --sync-frequency=4s
systemd-run --unit upstream-kube-proxy /srv/kube-proxy --kubeconfig=/srv/kubelet.conf --hostname-override="$node" \
  --proxy-mode=nftables --cluster-cidr=10.244.0.0/16 --conntrack-max-per-core=0 --oom-score-adj=0
