#!/usr/bin/env bash
# Usage: engine.sh DIRECTORY
#
# Runs Podman's Docker-compatible API in new network, mount and PID namespaces, with all of its state in DIRECTORY.
# Published ports are on that network's loopback, which has no route out, and killing this process kills every container.
set -euo pipefail
if [ $$ != 1 ]; then
    exec unshare --net --mount --pid --mount-proc --kill-child bash "$0" "$@"
fi
cd "$1"
ip link set lo up

# Podman's default paths lead into the directory, so that its clients and helper processes need no flags.
mkdir lib tmp
cp -r /etc/containers etc
mount --bind etc /etc/containers
mount --bind lib /var/lib
mount --bind tmp /var/tmp
echo 'nameserver 127.0.0.1' >resolv.conf
resolver=$(realpath /etc/resolv.conf)
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /dev/shm
# With systemd-resolved, the file was in /run.
[ -e "$resolver" ] || install -D /dev/null "$resolver"
mount --bind resolv.conf "$resolver"

rm -f etc/storage.conf
cat >etc/containers.conf <<'END'
[containers]
# Podman's defaults exceed the hard limits of some sandboxes.
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
http_proxy = false
log_driver = "k8s-file"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
runtime = "runc"
[network]
network_backend = "netavark"
END

# The shell stays process 1, to reap the containers' monitors.
podman system service --time 0 "unix://$PWD/api.sock" &
wait
