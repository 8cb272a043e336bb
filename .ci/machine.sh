# Prepares a Debian machine for .ci/run: packages, Kubernetes, FUSE, a Docker engine and images. Needs root.

install_packages() (
  # Debian starts a server when it installs it, sshd on all addresses. The tests start their own.
  if [[ ! -e /usr/sbin/policy-rc.d ]]; then
    trap 'rm /usr/sbin/policy-rc.d' EXIT
    install -m 755 <(printf '#!/bin/sh\nexit 101\n') /usr/sbin/policy-rc.d
  fi
  apt-get update -qq &&
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@" >"$work/apt.log" 2>&1 ||
    { tail -20 "$work/apt.log" && return 1; }
)

# Debian has no package of the servers.
install_kubernetes() { micromamba create --quiet --yes --prefix "$1" --override-channels -c conda-forge kubernetes-{server,node,client}; }

# Disk faults of services need FUSE, which not every container allows.
has_fuse() {
  [ -e /dev/fuse ] || mknod /dev/fuse c 10 229 || true
  unshare --mount sh -ec 'exec 3<>/dev/fuse; mount -i -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 test /mnt'
}

# Ubuntu's package would install a snap.
has_chromium() { command -v chromium >/dev/null; }

# Uses a running Docker engine, or starts one, which .ci/run stops at its end.
engine_answers() { curl -sf -m 2 --unix-socket /var/run/docker.sock http://engine/_ping >/dev/null; }
has_engine() { command -v dockerd >/dev/null || engine_answers; }
start_engine() {
  engine_answers && return
  ! pgrep -x --runstates D,R,S dockerd >/dev/null || { echo 'dockerd is running, but does not answer' && return 1; }
  mountpoint -q /sys/fs/cgroup || mount -t tmpfs cgroup /sys/fs/cgroup
  # Without cgroup v2, mount cgroup v1 with one folder per controller.
  if [ ! -e /sys/fs/cgroup/cgroup.controllers ]; then
    for controller in $(awk '!/^#/ && $4 == 1 { print $1 }' /proc/cgroups); do
      mkdir -p "/sys/fs/cgroup/$controller"
      mountpoint -q "/sys/fs/cgroup/$controller" ||
        mount -t cgroup -o "$controller" cgroup "/sys/fs/cgroup/$controller" || rmdir "/sys/fs/cgroup/$controller"
    done
  fi
  # A killed engine leaves this file behind, and a new one does not start if it exists.
  rm -f /var/run/docker.pid
  setsid nohup dockerd -H unix:///var/run/docker.sock >"$work/dockerd.log" 2>&1 </dev/null &
  engine=$!
  for _ in $(seq 300); do
    engine_answers && return
    sleep 0.1
  done
  tail -20 "$work/dockerd.log"
  return 1
}

# All images are built from Debian packages, so that no registry is needed.
make_images() {
  xargs -P 2 -L 1 scripts/make-base-image.sh <<'END' &&
harness/zookeeper:local zookeeper default-jre-headless
harness/base:local
harness/postgres:local postgresql
harness/etcd:local etcd-server
harness/redis:local redis-server
END
    docker build --quiet --tag http-kv --build-arg BASE_IMAGE=harness/base:local examples/http-kv
}
