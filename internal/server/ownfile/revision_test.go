package ownfile

import (
	"testing"

	"exchange/book"
	"exchange/internal/apikey"
	"exchange/internal/config"
)

func TestASignUpCausesNoComparisonOfTheFile(t *testing.T) {
	cfg := config.Default()
	cfg.Limits.Orders, cfg.Limits.ClientIDs, cfg.Participants = 100, 100, []string{"FILED"}
	m := book.InitialMarket(cfg.BookLimits())
	m.Apply(&book.Command{Kind: book.RaiseBehaviour, Code: book.KnownBehaviour(), ClientID: book.MakeClientID("DAY1")}, nil)
	f := New(Replica{Config: &cfg})
	f.PublishRevision(m)
	limits := book.ParticipantLimits{MaxOpenOrders: 1}
	for _, step := range []struct {
		record   book.Record
		compares bool
	}{
		{book.ParticipantChange{ParticipantSpec: book.ParticipantSpec{Name: "FILED"}}, true},
		{book.ParticipantChange{ParticipantSpec: book.ParticipantSpec{Name: "ANN"}}, false},
		{book.ParticipantRules{Name: "ANN", ParticipantLimits: limits}, false},
		{apikey.New("ANN").Record(true, 0), false},
		{book.ParticipantRules{Name: "FILED", ParticipantLimits: limits}, true},
		{book.SessionChange{SessionSpec: book.SessionSpec{Name: "A>B", Protocol: book.FIX, Participant: "ANN", Settings: "{}"}}, true},
		{book.Note{Name: "session A>B", Text: "1"}, true},
	} {
		before, inMarket := f.revision.published.Load(), m.ReferenceRevision()
		parts, _ := m.AppendRecord(nil, step.record, 0)
		for _, c := range parts {
			for _, e := range m.Apply(&c, nil) {
				f.NoteChange(&e)
			}
		}
		f.PublishRevision(m)
		if compares := f.revision.published.Load() != before; compares != step.compares || m.ReferenceRevision() == inMarket {
			t.Errorf("%+v is refused, or a comparison is %t", step.record, compares)
		}
	}
}
