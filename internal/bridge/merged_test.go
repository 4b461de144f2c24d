package bridge

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"exchange/internal/bridge/natstest"

	"github.com/nats-io/nats.go/jetstream"
)

// Three clusters make the same trades, and so all their events have the same keys.
func TestAMergedStreamHasEveryEventOfEachCluster(t *testing.T) {
	t.Parallel()
	server := natstest.Start(t, "")
	js := natstest.Connect(t, server.URL())
	merged := jetstream.StreamConfig{Name: "ALL", Duplicates: time.Hour}
	var events uint64
	for _, name := range []string{DefaultSubject, "east", "west"} {
		s := &scene{venue: newVenue(t, firstMorning)}
		s.replica = s.venue.replica()
		s.replica.name = name
		s.options = Options{Replicas: []string{s.replica.URL}, URL: server.URL(), Stream: name, Subject: name}
		s.trade(20)
		trades, orders := s.export("all")
		s.start()
		var own []natstest.Message
		natstest.Await(t, "the stream of "+name, func() (err error) {
			own, err = natstest.Read(js, name)
			return cmp.Or(err, natstest.SameRows(natstest.Rows(own, name+".trades"), trades),
				natstest.SameRows(natstest.Rows(own, name+".orders"), orders))
		})
		if plain := strings.Contains(own[0].Body, `"key":"`+own[0].Key+`"`); plain != (name == DefaultSubject) {
			t.Errorf("%s has the id %s", own[0].Body, own[0].Key)
		}
		events += uint64(len(own))
		merged.Sources = append(merged.Sources, &jetstream.StreamSource{Name: name})
	}
	_, err := js.CreateStream(t.Context(), merged)
	must(t, err)
	var all []natstest.Message
	natstest.Await(t, "the merged stream", func() (err error) {
		all, err = natstest.Read(js, merged.Name)
		return cmp.Or(err, unless(uint64(len(all)) == events, "it lacks events"))
	})
	for _, m := range all {
		name, _, _ := strings.Cut(m.Subject, ".")
		if !strings.Contains(m.Body, `"cluster":"`+name+`"`) {
			t.Fatalf("%s does not name its cluster: %s", m.Subject, m.Body)
		}
	}
}
