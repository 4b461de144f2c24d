package publish

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"exchange/internal/config"
	"exchange/internal/names"
	"exchange/marketdata/moldudp64"
)

// moldReceiver is one destination of this replica's MoldUDP64 packets: a multicast group, or a
// receiver's host.
type moldReceiver struct {
	host *names.Host
	port uint16
}

// moldReceivers parses the setting "mold", which lists the destinations of the MoldUDP64 packets.
// It does not resolve host names.
func moldReceivers(setting string) (all []moldReceiver, err error) {
	destinations, err := config.MoldDestinations(setting)
	for _, d := range destinations {
		all = append(all, moldReceiver{names.NewHost(d.Host, names.Confirmed), d.Port})
	}
	return all, err
}

// lookUpReceivers resolves the host names of the MoldUDP64 receivers.
func (l *moldLine) lookUpReceivers() {
	var hosts []*names.Host
	for _, r := range l.receivers {
		hosts = append(hosts, r.host)
	}
	names.Refresh(hosts)
}

// destinations returns the receivers' addresses from the last lookup. The second result lists the
// host names that did not resolve.
func (l *moldLine) destinations() (all []netip.AddrPort, away []string) {
	for _, r := range l.receivers {
		if found := r.host.Addresses(); len(found) > 0 {
			all = append(all, netip.AddrPortFrom(found[0], r.port))
		} else {
			away = append(away, r.host.Name)
		}
	}
	return all, away
}

// followReceivers resolves the receivers' host names regularly, and updates the publisher's
// destinations when their addresses change. It runs until l is closed.
func (l *moldLine) followReceivers(p *moldudp64.Publisher) {
	sendsTo, reported := l.config.Destinations, []string(nil)
	for {
		select {
		case <-time.After(names.HostLifetime):
		case <-l.closed:
			return
		}
		l.lookUpReceivers()
		now, away := l.destinations()
		if len(away) > 0 && !slices.Equal(away, reported) {
			l.log.Warn().Strs("names", away).Msg("mold: receivers get no packets until their names resolve")
		}
		reported = away
		if slices.Equal(now, sendsTo) {
			continue
		}
		if err := p.SetDestinations(now); err != nil {
			l.log.Warn().Err(err).Msg("mold: the line keeps its previous receivers")
			continue
		}
		sendsTo = now
		l.log.Info().Str("to", fmt.Sprint(now)).Msg("mold: the receivers' addresses have changed")
	}
}
