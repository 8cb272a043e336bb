# Runs a Kubernetes cluster with one node, prints `open`, and ends with its input or with any of its servers. Needs root.
# It all happens in new namespaces: nothing outside is reachable, and no process, mount or address outlasts the script.
#
# The working directory has images.tar, with the image test.invalid/pause:1. It gets the logs and the file kubeconfig.
set -euo pipefail
if [[ -z ${IN_CLUSTER-} ]]; then
  IN_CLUSTER=1 exec setpriv --pdeathsig KILL unshare --net --mount --pid --fork --mount-proc --kill-child bash "$0"
fi
trap 'tail -n 15 ./*.log >&2' EXIT

# The servers keep their state in these folders. This also hides the sockets of the machine's own containerd.
for folder in /run /var/lib /var/log; do mount -t tmpfs cluster $folder; done
# Cgroups and most sysctls belong to the whole machine. So the pods get no cgroups, and their limits are not enforced.
cgroups=$(findmnt --list --noheadings --submounts --output TARGET /sys/fs/cgroup)
for folder in $cgroups; do mount -o remount,bind,ro "$folder"; done
for folder in /proc/sys/{kernel,vm}; do mount -o bind,ro $folder $folder; done
# The kubelet insists on these values, so it reads them from files.
for setting in vm/{overcommit_memory=1,panic_on_oom=0} kernel/{panic=10,panic_on_oops=1} \
  kernel/keys/root_max{keys=1000000,bytes=25000000}; do
  file=$(mktemp -p /run)
  echo "${setting#*=}" >"$file"
  mount --bind "$file" "/proc/sys/${setting%=*}"
done

# A node may not have the address 127.0.0.1.
address=192.0.2.1
ip link set lo up
ip address add $address/32 dev lo

# One certificate is the authority, and identifies every server and client.
cert=$PWD/cert.pem key=$PWD/key.pem
openssl req -x509 -newkey rsa:2048 -noenc -days 1 -subj /O=system:masters/CN=test \
  -addext subjectAltName=IP:$address -out "$cert" -keyout "$key" 2>openssl.log
export KUBECONFIG=$PWD/kubeconfig KUBECACHEDIR=$PWD/cache
cat >kubeconfig <<END
apiVersion: v1
kind: Config
clusters: [{ name: test, cluster: { server: 'https://$address:6443', certificate-authority: '$cert' } }]
users: [{ name: test, user: { client-certificate: '$cert', client-key: '$key' } }]
contexts: [{ name: test, context: { cluster: test, user: test } }]
current-context: test
END

mkdir /var/lib/networks
cat >/var/lib/networks/pods.conf <<END
{ "cniVersion": "0.4.0", "name": "pods", "type": "ptp", "ipam": { "type": "host-local", "subnet": "198.51.100.0/24" } }
END
# With this flag, runc starts a container although it cannot create a cgroup.
install <(printf '#!/bin/sh\nexec runc --rootless=true "$@"\n') /var/lib/runc-without-cgroups
cat >containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "test.invalid/pause:1"
disable_apparmor = true
disable_cgroup = true
restrict_oom_score_adj = true
cni = { bin_dir = "/usr/lib/cni", conf_dir = "/var/lib/networks" }
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
options = { BinaryName = "/var/lib/runc-without-cgroups" }
END
cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: $address
tlsCertFile: '$cert'
tlsPrivateKeyFile: '$key'
authentication: { x509: { clientCAFile: '$cert' } }
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
volumePluginDir: /var/lib/volume-plugins
resolvConf: ''
protectKernelDefaults: true
makeIPTablesUtilChains: false
oomScoreAdj: 0
cgroupsPerQOS: false
enforceNodeAllocatable: []
failCgroupV1: false
failSwapOn: false
# Other work on this machine must not make the kubelet evict a pod or delete an image.
evictionHard: { memory.available: 0% }
imageGCHighThresholdPercent: 100
localStorageCapacityIsolation: false
END

serve() { "$@" >"$1.log" 2>&1 & }
await() { timeout 600 sh -c 'until "$@"; do sleep 0.5; done' await "$@" >await.log 2>&1; }

serve containerd --config containerd.toml
serve etcd --data-dir /var/lib/etcd --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379
serve kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address $address --advertise-address $address \
  --tls-cert-file "$cert" --tls-private-key-file "$key" --client-ca-file "$cert" --authorization-mode RBAC \
  --service-account-issuer test --service-account-key-file "$cert" --service-account-signing-key-file "$key" \
  --kubelet-client-certificate "$cert" --kubelet-client-key "$key" --kubelet-preferred-address-types InternalIP \
  --service-cluster-ip-range 203.0.113.0/24
await test -S /run/containerd/containerd.sock
ctr --namespace k8s.io images import images.tar >ctr.log
await kubectl get --raw /readyz
# Without the controller of CronJobs, which would start a further Job if a test ran at the time of the schedule.
serve kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 \
  --controllers '*,-cronjob' --flex-volume-plugin-dir /var/lib/volume-plugins
serve kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
serve kubelet --kubeconfig kubeconfig --config kubelet.yaml --hostname-override node --node-ip $address

{ await kubectl wait node/node --for condition=Ready && echo open && cat; } <&0 &
wait -n
