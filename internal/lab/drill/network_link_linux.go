package drill

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// A link joins two sites. Each replica's network sends what is meant for the other site into a TUN
// device, and the drill passes it on late, or not at all. The kernel's netem would do the same, but
// many kernels lack it. Clients reach both sites through the hub, without a delay.

const (
	// packetsUnderWay bounds those from one replica; further ones are lost, as at a router.
	packetsUnderWay = 4096
	linkMTU         = 1500
)

type siteLink struct {
	delay   time.Duration
	loss    float64
	down    atomic.Bool
	devices map[netip.Addr]*os.File // by the replica's address
	work    sync.WaitGroup
}

type packet struct {
	due   time.Time
	bytes []byte
}

// link puts a link between the replicas of one site and all others. loss is a share of the packets.
func (n *network) link(site []int, delay time.Duration, loss float64) (*siteLink, error) {
	l := &siteLink{delay: delay, loss: loss, devices: map[netip.Addr]*os.File{}}
	for id := range n.spaces {
		steps := []string{fmt.Sprintf("link set far mtu %d up", linkMTU)}
		for other := range n.spaces {
			if slices.Contains(site, id) != slices.Contains(site, other) {
				steps = append(steps, fmt.Sprintf("route add %s/32 dev far src %s", hostOf(other), hostOf(id)))
			}
		}
		err := n.within(id, func() error {
			device, err := openTUN("far")
			if err != nil {
				return fmt.Errorf("a link between sites needs /dev/net/tun: %w", err)
			}
			l.devices[netip.MustParseAddr(hostOf(id))] = device
			return ip(steps...)
		})
		if err != nil {
			l.close()
			return nil, err
		}
	}
	for _, device := range l.devices {
		underWay := make(chan packet, packetsUnderWay)
		l.work.Go(func() { l.take(device, underWay) })
		l.work.Go(func() { l.deliver(underWay) })
	}
	return l, nil
}

func openTUN(name string) (*os.File, error) {
	request, err := unix.NewIfreq(name)
	if err != nil {
		return nil, err
	}
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, request); err != nil {
		return nil, errors.Join(err, unix.Close(fd))
	}
	return os.NewFile(uintptr(fd), name), nil
}

func (l *siteLink) take(device *os.File, underWay chan<- packet) {
	defer close(underWay)
	buffer := make([]byte, linkMTU)
	for {
		n, err := device.Read(buffer)
		if err != nil {
			return
		}
		const ipv4, header = 4, 20
		if n < header || buffer[0]>>4 != ipv4 || l.down.Load() || rand.Float64() < l.loss {
			continue
		}
		select {
		case underWay <- packet{time.Now().Add(l.delay), slices.Clone(buffer[:n])}:
		default:
		}
	}
}

func (l *siteLink) deliver(underWay <-chan packet) {
	for p := range underWay {
		time.Sleep(time.Until(p.due))
		if to := l.devices[netip.AddrFrom4([4]byte(p.bytes[16:20]))]; to != nil && !l.down.Load() {
			_, _ = to.Write(p.bytes) // another loss
		}
	}
}

// cut loses all packets, also those under way, or ends that.
func (l *siteLink) cut(down bool) { l.down.Store(down) }

func (l *siteLink) close() {
	for _, device := range l.devices {
		_ = device.Close()
	}
	l.work.Wait()
}
