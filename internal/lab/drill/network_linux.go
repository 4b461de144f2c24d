package drill

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"exchange/internal/cluster"

	"golang.org/x/sys/unix"
)

// Scenarios about the network give each replica a network of its own, so that packets can be lost
// between two replicas and nowhere else:
//
//	hub (this process, the clients) ── bridge ─┬─ replica 1
//	                                           ├─ replica 2
//	                                           └─ replica 3
//
// All of these networks belong to processes of the drill and have no name: the system removes them,
// with every fault in them, when the last of these processes ends, however it ends. There is no way
// out of them. The drill starts itself again in the hub: InOwnNetwork.

// insideVariable tells a process that it was started in a network of its own.
const insideVariable = "EXCHANGE_DRILL_NETWORK"

// hubHost and hostOf are addresses in the drill's network.
const hubHost = "10.77.0.254"

func hostOf(id int) string { return fmt.Sprintf("10.77.0.%d", id) }

// network is the replicas' networks.
type network struct {
	home   *os.File
	spaces map[int]*os.File
}

// CanSeparate tells why there can be no networks for replicas here; nil: there can.
func CanSeparate() error {
	if os.Geteuid() != 0 {
		return errors.New("scenarios about the network make networks of their own, which needs root")
	}
	if _, err := exec.LookPath("ip"); err != nil {
		return errors.New("scenarios about the network need the program ip: install iproute2")
	}
	return nil
}

// InOwnNetwork starts this program again with the same arguments in a network of its own, and gives
// its exit status. inside: this process is that program already.
func InOwnNetwork() (inside bool, status int, err error) {
	if os.Getenv(insideVariable) != "" {
		return true, 0, ip("link set lo up") // for scenarios on this host
	}
	self, err := os.Executable()
	if err != nil {
		return false, 0, err
	}
	// The signal at the parent's death is sent when the thread ends that started the process.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	c := exec.Command(self, os.Args[1:]...)
	c.Env = append(os.Environ(), insideVariable+"=1")
	c.Stdin, c.Stdout, c.Stderr = os.Stdin, os.Stdout, os.Stderr
	// A group of its own: Ctrl-C comes once, from here.
	c.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGTERM, Setpgid: true}
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	defer signal.Stop(signals)
	if err := c.Start(); err != nil {
		return false, 0, fmt.Errorf("start in a network of its own: %w; it needs root and namespaces", err)
	}
	ended := make(chan struct{})
	defer close(ended)
	go func() {
		for {
			select {
			case s := <-signals:
				_ = c.Process.Signal(s)
			case <-ended:
				return
			}
		}
	}()
	err = c.Wait()
	if exit := new(exec.ExitError); errors.As(err, &exit) && exit.ExitCode() >= 0 {
		return false, exit.ExitCode(), nil
	}
	return false, 0, err
}

// newNetwork makes networks for so many replicas. It refuses to touch one that is in use.
func newNetwork(replicas int) (n *network, err error) {
	all, err := net.Interfaces()
	if err != nil {
		return nil, err
	}
	for _, device := range all {
		if device.Flags&net.FlagUp != 0 && device.Flags&net.FlagLoopback == 0 {
			return nil, fmt.Errorf("%s is up, so this is no network of the drill's own; start it without %s", device.Name, insideVariable)
		}
	}
	n = &network{spaces: map[int]*os.File{}}
	defer func() {
		if err != nil {
			n.close()
		}
	}()
	n.home, err = os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return nil, err
	}
	if err := ip("link add hub type bridge", "addr add "+hubHost+"/24 dev hub", "link set hub up"); err != nil {
		return nil, err
	}
	for id := 1; id <= replicas; id++ {
		n.spaces[id], err = n.newSpace()
		if err != nil {
			return nil, err
		}
		there := fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), n.spaces[id].Fd())
		port := fmt.Sprintf("replica%d", id)
		if err := ip("link add "+port+" type veth peer name cable netns "+there, "link set "+port+" master hub up"); err != nil {
			return nil, err
		}
		// The address is at lo too: a replica is asked from its own host while the cable is out.
		err = n.within(id, func() error {
			return ip("link set lo up", "addr add "+hostOf(id)+"/32 dev lo", "addr add "+hostOf(id)+"/24 dev cable", "link set cable up")
		})
		if err != nil {
			return nil, err
		}
	}
	return n, nil
}

// close removes what is left of the networks when the replicas have ended.
func (n *network) close() {
	for id, space := range n.spaces {
		_ = ip(fmt.Sprintf("link del replica%d", id))
		_ = space.Close()
	}
	_ = ip("link del hub")
	if n.home != nil {
		_ = n.home.Close()
	}
}

// ip does one thing after the other with the program ip, in the network of the calling thread.
func ip(all ...string) error {
	for _, args := range all {
		if out, err := exec.Command("ip", strings.Fields(args)...).CombinedOutput(); err != nil {
			return fmt.Errorf("ip %s: %w: %s", args, err, out)
		}
	}
	return nil
}

// newSpace makes a network without anything in it.
func (n *network) newSpace() (space *os.File, err error) {
	err = n.awayFromHome(func() error { return unix.Unshare(unix.CLONE_NEWNET) }, func() (err error) {
		space, err = os.Open("/proc/thread-self/ns/net")
		return err
	})
	return space, err
}

// within calls f on a thread that is in the replica's network, and so are the processes and sockets
// that it makes.
func (n *network) within(id int, f func() error) error {
	return n.awayFromHome(func() error { return unix.Setns(int(n.spaces[id].Fd()), unix.CLONE_NEWNET) }, f)
}

// awayFromHome calls f on a thread that enter has moved to another network.
func (n *network) awayFromHome(enter, f func() error) (err error) {
	var thread sync.WaitGroup
	thread.Go(func() {
		runtime.LockOSThread() // a thread that does not come home ends with this goroutine
		if err = enter(); err != nil {
			return
		}
		err = f()
		if back := unix.Setns(int(n.home.Fd()), unix.CLONE_NEWNET); back == nil {
			runtime.UnlockOSThread()
		}
	})
	thread.Wait()
	return err
}

// dialReplica connects to a replica from its own host, as its operator would: this works during
// each fault.
func (n *network) dialReplica(address string) (conn net.Conn, err error) {
	host, _, _ := net.SplitHostPort(address)
	for id := range n.spaces {
		if host == hostOf(id) {
			err = n.within(id, func() (err error) {
				conn, err = net.DialTimeout("tcp", address, dialPatience)
				return err
			})
			return conn, err
		}
	}
	return net.DialTimeout("tcp", address, dialPatience)
}

const dialPatience = time.Second

// settings are what the cluster is told of its networks.
func (n *network) settings(o *cluster.Options) {
	for id := 1; id <= o.Replicas+o.Gateways; id++ {
		o.Hosts = append(o.Hosts, hostOf(id))
	}
	o.FeedHost, o.Within, o.Dial = hubHost, n.within, n.dialReplica
}

// lose has packets from one replica to another lost; port: only those of connections to that port,
// 0: all.
func (n *network) lose(from, to, port int) error { return n.rule("add", from, to, port) }

// rule adds or deletes a rule by which packets are dropped where they leave.
func (n *network) rule(do string, from, to, port int) error {
	text := fmt.Sprintf("rule %s pref %d blackhole to %s", do, 100+to, hostOf(to))
	if port != 0 {
		text += fmt.Sprintf(" ipproto tcp dport %d", port)
	}
	return n.within(from, func() error { return ip(text) })
}

// separate cuts the replicas off from all others, in both directions.
func (n *network) separate(some ...int) error {
	for id := range n.spaces {
		for _, one := range some {
			if !slices.Contains(some, id) {
				if err := errors.Join(n.lose(one, id, 0), n.lose(id, one, 0)); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// heal ends every loss.
func (n *network) heal() error {
	var all []error
	for id := range n.spaces {
		all = append(all, n.within(id, func() error {
			for other := range n.spaces {
				for ip(fmt.Sprintf("rule del pref %d", 100+other)) == nil {
					continue // there may be several
				}
			}
			return ip("link set cable up")
		}))
	}
	return errors.Join(all...)
}

// cable pulls a replica's cable out, or plugs it in.
func (n *network) cable(id int, state string) error {
	return n.within(id, func() error { return ip("link set cable " + state) })
}
