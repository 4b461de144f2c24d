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

// Tests use these functions to control the fake card, which is implemented in fakecard.c.

// holdCard makes the card hold back all posted requests, until it is called with false.
func holdCard(on bool) { C.fakecard_hold(flag(on)) }

// stickCard makes every attempt to reset or destroy a queue pair fail, until it is called with
// false.
func stickCard(on bool) { C.fakecard_stick(flag(on)) }

func flag(on bool) C.int {
	if on {
		return 1
	}
	return 0
}

// refusePost makes the card refuse one of the next work requests that are posted, and the rest of
// that request's list. The argument number says which request, counted from 0.
func refusePost(number int) { C.fakecard_refuse(C.int(number)) }

// fakePort describes a port of the fake devices fakecard0 and fakecard1, which have two ports each.
type fakePort struct {
	network    int // ports can reach each other only if this value is equal
	down       bool
	infiniband bool
	needsGRH   bool
	address    string // the address in GID 1; GID 0 is link-local, and GID 2 is empty
}

// setFakePort sets the properties of a port. It sends no event.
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

// These are the device events that tests send.
const (
	eventPortDown   = C.IBV_EVENT_PORT_ERR
	eventPortActive = C.IBV_EVENT_PORT_ACTIVE
	eventFatal      = C.IBV_EVENT_DEVICE_FATAL
)

// sendEvent makes the transport's device report an event.
func (p *Provider) sendEvent(event, port int) {
	C.fakecard_send_event(p.port.c.context, C.int(event), C.int(port))
}

// removeDevice simulates the removal of the device. As in the kernel, the descriptor for events
// then stays ready for ever.
func (p *Provider) removeDevice() { C.fakecard_remove(p.port.c.context) }

// fakePath has the settings that a queue pair has given to the card for its packets.
type fakePath struct{ partitionIndex, trafficClass, serviceLevel int }

func (q *rcPair) path() fakePath {
	c := C.fakecard_path_of(q.c)
	return fakePath{int(c.pkey_index), int(c.ah.grh.traffic_class), int(c.ah.sl)}
}
