# Makes the control plane's pods run, as processes on a private network in which this machine is $host.
# shellcheck shell=bash disable=SC2154
host=10.77.0.1
ip link add pods type bridge
ip address add $host/24 dev pods
ip link set pods address 02:00:00:00:00:01 up
mkdir -p /run/netns
mount -t tmpfs none /run/netns

# The pods' image is this machine's /usr, with the binary and its client library in /opt.
ldd "$tmp/opt/coffer" | awk '/libfdb_c/ { print $3 }' | xargs -r install -t "$tmp/opt"

# A hosts file stands in for DNS, also for the test's own commands.
echo 127.0.0.1 localhost >"$tmp/hosts"
mount --bind "$tmp/hosts" /etc/hosts

daemon kubectl proxy --port 8001
await curl -fsS 127.0.0.1:8001/readyz
daemon python3 .ci/deploy/kubelet.py "$tmp"

# This stands in for "kubectl port-forward service/coffer 7420".
daemon socat TCP4-LISTEN:7420,bind=127.0.0.1,fork TCP4:coffer:7420
