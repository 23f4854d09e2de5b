# Does to its node what the DaemonSets of Flannel, Calico and Cilium do. It borrows curl from the node.
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: network}
spec:
  selector: {matchLabels: &app {app: network}}
  template:
    metadata: {labels: *app}
    spec:
      hostNetwork: true
      priorityClassName: system-node-critical
      tolerations: [{operator: Exists}]
      securityContext: {appArmorProfile: {type: Unconfined}}
      initContainers:
      - name: mount-bpf-fs
        <<: &sh {image: "localhost/busybox:1", command: [sh, -exc], terminationMessagePolicy: FallbackToLogsOnError}
        securityContext: {privileged: true}
        volumeMounts: [{name: sys, mountPath: /sys/fs, mountPropagation: Bidirectional}]
        args: [mount -t bpf network /sys/fs/bpf]
      - name: enter-node
        <<: *sh
        securityContext: {capabilities: {drop: [ALL], add: [SYS_ADMIN, SYS_CHROOT, SYS_PTRACE]}, seLinuxOptions: {type: spc_t}}
        volumeMounts: [{name: proc, mountPath: /hostproc}]
        args: [nsenter -m/hostproc/1/ns/mnt /bin/grep "^network /sys/fs/bpf" /proc/1/mounts]
      containers:
      - name: agent
        <<: *sh
        securityContext: {capabilities: {add: [NET_ADMIN]}}
        env: [{name: node, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
        ports: [{name: health, containerPort: 9879, hostPort: 9879}]
        readinessProbe: {httpGet: {host: 127.0.0.1, port: health, path: /range}, periodSeconds: 1}
        volumeMounts:
        - {name: usr, mountPath: /usr}
        - {name: plugins, mountPath: /opt/cni/bin}
        - {name: networks, mountPath: /etc/cni/net.d}
        - {name: run, mountPath: /run/network}
        - {name: netns, mountPath: /run/network/netns, mountPropagation: HostToContainer}
        - {name: sysctls, mountPath: /host/proc/sys/net}
        # As in cilium-envoy, a volume inside a ConfigMap.
        - {name: config, mountPath: /etc/agent/}
        - {name: run, mountPath: /etc/agent/sockets}
        - {name: lock, mountPath: /run/xtables.lock}
        args:
        - |
          ln -s usr/lib usr/lib64 /
          cd /var/run/secrets/kubernetes.io/serviceaccount
          api() { to=$1; shift; /usr/bin/curl -fsS --cacert ca.crt --oauth2-bearer `cat token` "$@" https://$KUBERNETES_SERVICE_HOST/api/v1/$to; }
          api namespaces/kube-system/configmaps/kubeadm-config | grep 'podSubnet: 10.244.0.0/16'
          # Calico's kubeconfig has brackets around any address, and Cilium sets sysctls without being privileged.
          api nodes/$node --http1.1 -H "Host: [$KUBERNETES_SERVICE_HOST]:443" >/dev/null
          echo 0 >/host/proc/sys/net/ipv4/conf/all/rp_filter
          # Flannel does not start without br_netfilter.
          test -e /proc/sys/net/bridge/bridge-nf-call-iptables
          api nodes/$node | sed -n 's/.*"podCIDR": *"\([^"]*\)".*/\1/p' >/run/network/range

          # The plugin runs on the node, reads what the agent has left there, and delegates to a reference plugin.
          cat >/opt/cni/bin/network <<'END'
          #!/bin/sh
          sed "s|RANGE|`cat /run/network/range`|" | $CNI_PATH/ptp
          END
          chmod +x /opt/cni/bin/network
          cat >/etc/cni/net.d/10-network.conflist <<'END'
          {"cniVersion": "0.3.1", "name": "network", "plugins": [
            {"type": "network", "mtu": 1450, "ipam": {"type": "host-local", "subnet": "RANGE", "routes": [{"dst": "0.0.0.0/0"}]}},
            {"type": "portmap", "capabilities": {"portMappings": true}}]}
          END
          api nodes/$node/status -X PATCH -H Content-Type:application/strategic-merge-patch+json \
            -d '{"metadata": {"annotations": {"tunnel": "theirs"}},
              "status": {"conditions": [{"type": "NetworkUnavailable", "status": "False", "reason": "NetworkIsUp"}]}}'
          exec httpd -f -p 127.0.0.1:9879 -h /run/network
      volumes:
      - {name: usr, hostPath: {path: /usr}}
      - {name: sys, hostPath: {path: /sys/fs/, type: DirectoryOrCreate}}
      - {name: proc, hostPath: {path: /proc, type: Directory}}
      - {name: plugins, hostPath: {path: /opt/cni/bin}}
      - {name: networks, hostPath: {path: /etc/cni/net.d}}
      - {name: run, hostPath: {path: /run/network}}
      - {name: netns, hostPath: {path: /var/run/netns, type: DirectoryOrCreate}}
      - {name: sysctls, hostPath: {path: /proc/sys/net, type: Directory}}
      - {name: config, configMap: {name: kube-root-ca.crt}}
      - {name: lock, hostPath: {path: /run/xtables.lock, type: FileOrCreate}}
