package doctor

import (
	"errors"
	"fmt"
	"net"
	"syscall"

	"exchange/internal/config"
	"exchange/rdmaio"
	"exchange/rdmaio/verbs"
)

const cardCheckName = "RDMA card"

// cardChecks opens the transport verbs as the replica does, which tests the card's fence. It uses
// a free TCP port and has no peers, so it does not disturb a running replica.
func cardChecks(cfg *config.Config) []Check {
	if cfg.Provider != "verbs" || verbs.Probe() != nil {
		return nil // hostChecks reports a missing card
	}
	self, _ := cfg.Member(cfg.ID)
	host, _, _ := net.SplitHostPort(self.Replication)
	r := &cfg.Replication
	p, err := verbs.Open(verbs.Config{
		Cluster: "doctor", Local: 1, Incarnation: 1, Listen: net.JoinHostPort(host, "0"),
		Device: r.Device, Port: r.Port, GIDIndex: r.GIDIndex,
		TrafficClass: r.TrafficClass, ServiceLevel: r.ServiceLevel, PartitionKey: r.PartitionKey,
	})
	if err != nil {
		return []Check{unopenedCard(err)}
	}
	defer p.Close()
	return []Check{openCard(any(p).(rdmaio.Card))}
}

// unopenedCard explains why the transport could not be opened.
func unopenedCard(err error) Check {
	advice := "correct that, or set `provider` to another transport"
	if errors.Is(err, syscall.ENETDOWN) || errors.Is(err, syscall.EADDRNOTAVAIL) {
		advice = "a replica waits until the port has its link and address; run doctor again then"
	}
	return found(cardCheckName, "", err, Problem, advice)
}

// openCard reports what the transport's test has seen.
func openCard(card rdmaio.Card) Check {
	if err := card.FlagsProblem(); err != nil {
		text := fmt.Sprintf("%s: %v", card.Device(), err)
		advice := fmt.Sprintf("update the card's driver; until then a replica fences by %s, "+
			"which makes a change of leader slower", card.Fencing())
		return Check{cardCheckName, Warning, text, advice}
	}
	return Check{cardCheckName, OK, card.Device() + " refused a revoked WRITE", ""}
}
