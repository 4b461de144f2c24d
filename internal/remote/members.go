package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"strconv"
	"strings"

	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/membership"
	"exchange/internal/replicaapi"
)

// Load reads a replica's configuration for a tool, with the members that are in force.
func Load(file string) (*config.Config, error) {
	cfg, err := config.Load(file)
	if err == nil {
		err = cfg.FollowCluster()
	}
	return cfg, err
}

// Addresses gives the addresses at which the members in force are asked.
func Addresses(cfg *config.Config) map[int]string {
	addresses := map[int]string{}
	for _, m := range cfg.Current() {
		addresses[m.ID] = cfg.Inner(m)
	}
	return addresses
}

// NewestList returns the newest list that a replica of the survey has. It is empty if the members
// were never changed.
func (s *Survey) NewestList() (list membership.List) {
	for _, st := range s.Answers() {
		if m := st.Members; m != nil && m.Version > list.Version {
			list.Version, list.Members = m.Version, m.Members
		}
	}
	return list
}

// Follow returns the addresses of the members that the survey shows, at the same kind of port as
// those that it was made with.
func (s *Survey) Follow(addresses map[int]string) map[int]string {
	return samePorts(addresses, s.NewestList().Members)
}

func samePorts(addresses map[int]string, members []membership.Member) map[int]string {
	if members == nil {
		return addresses
	}
	key, scheme := "http", ""
	for id, address := range addresses {
		if m, _ := membership.Find(members, id); strings.HasPrefix(address, "https://") {
			key, scheme = "admin", "https://"
		} else if address == m.Addresses["admin"] {
			key = "admin"
		}
	}
	all := map[int]string{}
	for _, m := range members {
		all[m.ID] = m.Addresses["http"]
		if m.Addresses[key] != "" {
			all[m.ID] = scheme + m.Addresses[key]
		}
	}
	return all
}

// ErrOlderLeader says that the leader's program lacks an operation.
var ErrOlderLeader = errors.New("the leader runs an older program, which lacks this command; upgrade all replicas")

var listMembers = admin.At("/v1/member/list")

// ListMembers asks the leader, or without one any replica that answers.
func (c *Client) ListMembers(addresses map[int]string) (*membership.Progress, error) {
	return c.askForMembers(io.Discard, addresses)
}

func (c *Client) askForMembers(warnings io.Writer, addresses map[int]string) (*membership.Progress, error) {
	s := c.lookForLeader(addresses)
	at := s.Leader
	for id := range s.Answers() {
		if at == 0 {
			at = id
		}
	}
	if at == 0 {
		return nil, noLeader(s, "no replica answers")
	}
	answer, _, err := c.requestOnce(warnings, addresses, addresses[at], listMembers, url.Values{})
	if errors.Is(err, replicaapi.ErrLeaderChanged) {
		return c.askForMembers(warnings, addresses)
	}
	p, _ := answer.(*membership.Progress)
	return p, err
}

// UnaskedLeader returns the address of a leader that a survey names but did not ask, for
// the same kind of port. It returns "" if there is none, or if the members cannot be read.
func (c *Client) UnaskedLeader(addresses map[int]string, s Survey) string {
	for id, st := range s.Answers() {
		if st.Leader == 0 || addresses[st.Leader] != "" {
			continue
		}
		if answer, _, err := c.requestOnce(io.Discard, addresses, addresses[id], listMembers, url.Values{}); err == nil {
			return samePorts(addresses, answer.(*membership.Progress).List().Members)[st.Leader]
		}
	}
	return ""
}

// ChangeMembers repeats an operation at the leader until the members are as asked. addresses may
// have one member only. They are replaced by those of the members at the end.
func (c *Client) ChangeMembers(ctx context.Context, addresses map[int]string, o *admin.Operation, request url.Values,
	show func(string)) (*membership.Progress, error) {
	follow := func(members []membership.Member) {
		all := maps.Clone(samePorts(addresses, members))
		clear(addresses)
		maps.Copy(addresses, all)
	}
	leader := 0
	return membership.Drive(ctx, request, func(query url.Values) (*membership.Progress, error) {
		if leader == 0 {
			s := c.lookForLeader(addresses)
			if s.Leader == 0 {
				if p, err := c.ListMembers(addresses); err == nil {
					follow(p.List().Members)
				}
				if s.foreign() != "" {
					return nil, fmt.Errorf("%w%s", membership.ErrNoLeader, s.foreign())
				}
				if why := s.CouldNotAsk(); why != "" && len(s.Replicas) > 1 {
					return nil, leaderUnknown(why)
				}
				if why, _ := s.NoQuorum(); why != "" && len(addresses) == len(s.Replicas) {
					return nil, fmt.Errorf("%w: %s", membership.ErrNoLeader, why)
				}
				return nil, membership.ErrNoLeader
			}
			if err := checkRelease(s.Status(s.Leader)); err != nil {
				return nil, err
			}
			leader = s.Leader
		}
		if c.meant.sender != 0 && o.Takes(admin.FileKey) {
			query = maps.Clone(query)
			query.Set(membership.SenderKey, strconv.Itoa(c.meant.sender))
		}
		answer, answered, err := c.requestOnce(io.Discard, addresses, addresses[leader], o, query)
		if !answered {
			leader = 0
			return nil, membership.Again(err)
		}
		p, _ := answer.(*membership.Progress)
		if err == nil {
			asked := addresses[leader] // it may be another name of the leader's host
			follow(p.List().Members)
			addresses[leader] = asked
		}
		return p, err
	}, show)
}
