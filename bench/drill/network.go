//go:build linux

package main

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// A machine is a network namespace.
type machine struct{ name, ip string }

var (
	// hub is the round's own namespace. It routes between the others, and has the callers, balancer and receiver.
	hub      = machine{"hub", "10.215.0.1"}
	machines = []machine{{"store", "10.215.0.10"}, {"n1", "10.215.0.11"}, {"n2", "10.215.0.12"}, {"n3", "10.215.0.13"}, {"n4", "10.215.0.14"}}

	database = machines[0]
	voters   = machines[1:4]
	guest    = machines[4] // not in cluster.peers
)

func (m machine) command(args ...string) *exec.Cmd {
	if m != hub {
		args = slices.Concat([]string{"ip", "netns", "exec", m.name}, args)
	}

	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stderr = os.Stderr
	return cmd
}

// run runs a program on m, and returns its output.
func (m machine) run(args ...string) string {
	out, err := m.command(args...).Output()
	if err != nil {
		check(fmt.Errorf("%s on %s: %w", strings.Join(args, " "), m.name, err))
	}
	return strings.TrimSpace(string(out))
}

// configure runs ip(8) on m.
func (m machine) configure(format string, args ...any) {
	m.run(strings.Fields("ip " + fmt.Sprintf(format, args...))...)
}

func buildNetwork() {
	check(unix.Mount("tmpfs", "/run", "tmpfs", 0, ""))     // for the names of namespaces
	check(unix.Mount("tmpfs", "/dev/shm", "tmpfs", 0, "")) // for PostgreSQL
	check(unix.Mount("proc", "/proc", "proc", 0, ""))

	// Delayed packets arrive through another device, which a reverse path filter would not allow.
	for setting, value := range map[string]string{"ip_forward": "1", "conf/all/rp_filter": "0", "conf/default/rp_filter": "0"} {
		check(os.WriteFile("/proc/sys/net/ipv4/"+setting, []byte(value), 0))
	}
	hub.configure("link set dev lo up")

	for _, m := range machines {
		hub.configure("netns add %s", m.name)
		hub.configure("link add name %s up type veth peer name eth0 netns %[1]s", m.name)
		hub.configure("address add %s peer %s dev %s", hub.ip, m.ip, m.name)

		m.configure("link set dev lo up")
		m.configure("link set dev eth0 up")
		m.configure("address add %s peer %s dev eth0", m.ip, hub.ip)
		m.configure("route add default via %s", hub.ip)
	}
}

// drop discards the packets that arrive at m and match an nftables expression. Their sender learns nothing.
func (m machine) drop(format string, args ...any) {
	const chain = "add table ip fault; add chain ip fault arrivals { type filter hook prerouting priority raw; }"
	m.run("nft", chain+"; add rule ip fault arrivals "+fmt.Sprintf(format, args...)+" drop")
}

// unplug discards all packets to and from m.
func (m machine) unplug() {
	m.drop("iif eth0")
	hub.drop("ip saddr %s", m.ip)
}

// delayTable is the routing table that diverts delayed packets.
const delayTable = 100

// delay holds back m's packets to other machines. They pass through this process, because not every kernel has netem.
func (m machine) delay(by time.Duration) {
	const mtu, maxPackets = 1500, 1 << 14

	fd := must(unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC, 0))
	request := must(unix.NewIfreq("detour"))
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	check(unix.IoctlIfreq(fd, unix.TUNSETIFF, request))
	device := os.NewFile(uintptr(fd), "detour")

	type packet struct {
		data []byte
		due  time.Time
	}
	packets := make(chan packet, maxPackets)
	go func() {
		for {
			data := make([]byte, mtu)
			size := must(device.Read(data))
			packets <- packet{data[:size], time.Now().Add(by)}
		}
	}()
	go func() {
		for p := range packets {
			time.Sleep(time.Until(p.due))
			must(device.Write(p.data))
		}
	}()

	hub.configure("link set dev detour up")
	hub.configure("address add %s dev detour", hub.ip)
	hub.configure("route add default dev detour table %d", delayTable)
	hub.configure("rule add iif %s table %d", m.name, delayTable)
}

// healNetwork ends every drop and delay.
func healNetwork() {
	hub.configure("rule flush table %d", delayTable)
	for _, m := range append([]machine{hub}, machines...) {
		m.run("nft", "add table ip fault; delete table ip fault")
	}
}
