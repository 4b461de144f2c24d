package book

import (
	"errors"
	"testing"
)

func TestTheHeadOfASnapshotIsThatOfItsMarket(t *testing.T) {
	var session ClientID
	copy(session[:], "0123456789")
	for rules := byte(firstVersion); rules <= NewestVersion; rules++ {
		m := InitialMarket(Limits{})
		m.Apply(&Command{Kind: RaiseBehaviour, Code: rules, ClientID: session, Time: 5}, nil)
		m.Apply(&Command{Kind: Tick, Time: 7}, nil)
		snapshot := m.AppendSnapshot(nil)
		head, err := ReadSnapshotHead(snapshot[:min(len(snapshot), SnapshotHeadBytes)])
		if want := (SnapshotHead{2, 7, m.DayBegan(), m.FeedSession()}); err != nil || head != want {
			t.Errorf("rules %d: %+v, %v; expected %+v", rules, head, err, want)
		}
		if _, err := ReadSnapshotHead(snapshot[:40]); !errors.Is(err, ErrSnapshot) {
			t.Errorf("rules %d, cut short: %v", rules, err)
		}
	}
}
