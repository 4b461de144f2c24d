package drill

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"slices"
	"strconv"
	"time"

	"exchange/internal/admin"
	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/wait"
)

// The drills that change the members use the commands of an operator. Each new member is a new
// host, started with --join and an empty directory. Clients are spread over the members before each
// change, so new members have clients too. In half of the changes the leader is killed.

var memberScenarios = []Scenario{
	{
		Name: "grow-and-shrink", Short: "two members are added, then any two are removed, and leaders are killed during the changes",
		steady: true, inTurn: true, stepwise: true, spare: 2, strike: (*scene).growAndShrink,
	},
	{
		Name: "replace-host", Short: "a new member takes another's place while the leader is killed; then a host is lost, and its member moves",
		steady: true, inTurn: true, stepwise: true, spare: 2, strike: (*scene).replaceHost,
	},
}

func (s *scene) growAndShrink(ctx context.Context, _ int) (int64, error) {
	o, at := operator{s, ctx}, cluster.Monotonic()
	first := s.rng.IntN(2) == 0
	return at, inOrder(o.addMember(first), o.addMember(!first), o.removeMember(first), o.removeMember(!first))
}

// replaceHost kills no leader while a host is lost: two of three voters would be away.
func (s *scene) replaceHost(ctx context.Context, _ int) (int64, error) {
	o, at := operator{s, ctx}, cluster.Monotonic()
	first := s.rng.IntN(2) == 0
	return at, inOrder(o.addMember(first), o.removeMember(!first), o.moveLostMember)
}

func (o operator) addMember(kill bool) func() error {
	return func() error {
		id := 1
		for o.own.HTTP()[id] != "" {
			id++
		}
		request, host := o.newHost(id)
		if o.rng.IntN(2) == 0 { // the host may start first
			return o.changeMembers("add", request, kill, forEach(host, id), nothing)
		}
		return o.changeMembers("add", request, kill, nothing, o.whenListed(id, request, host))
	}
}

func (o operator) removeMember(kill bool) func() error {
	return func() error {
		id := o.anyMember(0)
		if err := o.changeMembers("remove", url.Values{"id": {strconv.Itoa(id)}}, kill, o.affects(id), nothing); err != nil {
			return err
		}
		if kill { // it may have been killed and started again, and then waits
			_ = o.own.Terminate(id) // it may have ended
			return o.ended(id)
		}
		if status, err := o.own.ExitStatus(o.ctx, id); err != nil || status != 0 {
			return fmt.Errorf("the removed replica %d has to end with status 0, but has %d (%v): %s", id, status, err, o.own.LastWords(id))
		}
		return nil
	}
}

func (o operator) moveLostMember() error {
	id := o.anyMember(0)
	request, host := o.newHost(id)
	return o.disturbed(o.affects(id), forEach(o.cut, id), forEach(o.ended, id), func() error {
		return o.command("move", request, o.whenListed(id, request, host))
	})()
}

func nothing() error { return nil }

// anyMember chooses one of the members but one.
func (o operator) anyMember(but int) int {
	ids := slices.DeleteFunc(slices.Sorted(maps.Keys(o.own.HTTP())), func(id int) bool { return id == but })
	return ids[o.rng.IntN(len(ids))]
}

// newHost chooses a free place. It returns the request that puts a member there, and its start.
func (o operator) newHost(id int) (url.Values, func(id int) error) {
	free, join := o.own.FreePlaces(), o.own.HTTP()[o.anyMember(id)]
	request := url.Values{"id": {strconv.Itoa(id)}, "wait": {o.o.Patience.String()}}
	for key, address := range free[o.rng.IntN(len(free))].Addresses {
		request.Set(key, address)
	}
	host, _, _ := net.SplitHostPort(request.Get("http")) // the cluster has made the address
	return request, func(id int) error { return o.own.Join(id, host, join) }
}

// whenListed is a step that starts a host when the list has its addresses.
func (o operator) whenListed(id int, request url.Values, start func(id int) error) func() error {
	return func() error {
		listed := func() bool { return o.own.HTTP()[id] == request.Get("http") }
		if err := o.wait(o.ctx, listed, fmt.Sprintf("member %d is not in the list", id)); err != nil {
			return err
		}
		return start(id)
	}
}

// changeMembers runs a command as one step. With kill the leader is killed meanwhile: at once, or
// at any moment of the time that such a command has taken before.
func (o operator) changeMembers(verb string, request url.Values, kill bool, before, meanwhile func() error) error {
	if !kill {
		return o.planned(before, func() error {
			began := time.Now()
			defer func() { o.commandTook[verb] = time.Since(began) }()
			return o.command(verb, request, meanwhile)
		})()
	}
	delay := o.upTo(max(killWithin, time.Duration(o.rng.IntN(2))*o.commandTook[verb]))
	return o.disturbed(before, func() error {
		killed := make(chan error, 1)
		go func() {
			wait.Sleep(o.ctx, delay)
			killed <- o.killLeader()
		}()
		return errors.Join(o.command(verb, request, meanwhile), <-killed)
	})()
}

// command runs admin member, and beside it another step.
func (o operator) command(verb string, request url.Values, meanwhile func() error) error {
	request.Set("operator", "drill")
	if admin.At("/v1/member/" + verb).Takes("yes") {
		request.Set("yes", "true") // The drill removes members that it has killed.
	}
	other := make(chan error, 1)
	go func() { other <- meanwhile() }()
	_, err := o.own.Client().ChangeMembers(o.ctx, maps.Clone(o.own.HTTP()), admin.At("/v1/member/"+verb), request, func(string) {})
	if err != nil {
		return fmt.Errorf("admin member %s %s: %w", verb, request.Get("id"), err)
	}
	o.report.MemberChanges++
	return <-other
}

// spreadHomes gives the clients the members in turn as their homes.
func (s *scene) spreadHomes() {
	members := s.own.Members()
	for i, l := range s.loads {
		m := members[(i+s.report.MemberChanges)%len(members)]
		l.home = m.FIX
		if slices.ContainsFunc(s.own.Places(), func(p config.Member) bool { return p.OUCH == l.addresses[0] }) {
			l.home = m.OUCH
		}
	}
	s.replicaAt("") // it remembers the members, for connections that close when one is removed
}
