//go:build verbs && fakecard && linux && cgo

package verbs

/*
#include "fakecard.h"
void fakecard_hold(int on);
void fakecard_refuse(int number);
void fakecard_stick(int on);
*/
import "C"

import "net/netip"

// The card of the tests does what they say: see fakecard.c.

// holdCard keeps on the way what is posted, until it is let go.
func holdCard(on bool) { C.fakecard_hold(flag(on)) }

// stickCard keeps it from resetting and destroying queue pairs.
func stickCard(on bool) { C.fakecard_stick(flag(on)) }

func flag(on bool) C.int {
	if on {
		return 1
	}
	return 0
}

// refusePost has the card not take a request of the next list that is posted, and what is behind
// it. The first is number 0.
func refusePost(number int) { C.fakecard_refuse(C.int(number)) }

// fakePort describes a port of the fake devices fakecard0 and fakecard1, which have two ports each.
type fakePort struct {
	network    int // only ports of one network reach each other
	down       bool
	infiniband bool
	needsGRH   bool
	address    string // of GID 1; GID 0 is a link-local one, and GID 2 is empty
}

// setFakePort describes a port. It sends no event.
func setFakePort(device, port int, p fakePort) {
	c := C.struct_fakecard_port{
		network: C.int(p.network), down: flag(p.down), infiniband: flag(p.infiniband), needs_grh: flag(p.needsGRH),
	}
	if p.address != "" {
		for i, b := range netip.MustParseAddr(p.address).As16() {
			c.address[i] = C.uint8_t(b)
		}
	}
	C.fakecard_set_port(C.int(device), C.int(port), c)
}

// The events that tests send.
const (
	eventPortDown   = C.IBV_EVENT_PORT_ERR
	eventPortActive = C.IBV_EVENT_PORT_ACTIVE
	eventFatal      = C.IBV_EVENT_DEVICE_FATAL
)

// sendEvent gives the provider an event of its device.
func (p *Provider) sendEvent(event, port int) {
	C.fakecard_send_event(p.port.c.context, C.int(event), C.int(port))
}

// removeDevice leaves the provider's descriptor of events ready for ever, as the kernel does.
func (p *Provider) removeDevice() { C.fakecard_remove(p.port.c.context) }

// fakePath is what the card was told of a queue pair's packets.
type fakePath struct{ partitionIndex, trafficClass, serviceLevel int }

func (q *rcPair) path() fakePath {
	c := C.fakecard_path_of(q.c)
	return fakePath{int(c.pkey_index), int(c.ah.grh.traffic_class), int(c.ah.sl)}
}
