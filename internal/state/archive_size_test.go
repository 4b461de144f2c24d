package state

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/store/archive"
)

// archivedBytesEach returns the archive's size for each report and feed message, after a session
// has entered orders of which every second one trades. The list of trades counts only as bytes.
func archivedBytesEach(t *testing.T, idLength int) int {
	const orders = 20 * archive.BlockMessages
	cfg := config.Default()
	cfg.Limits.Orders, cfg.Limits.ClientIDs = 1024, 4*orders
	stored, err := LoadStored(&cfg, nil)
	if err != nil {
		t.Fatal(err)
	}
	m, o, now := stored.staged.Market, &stored.staged.Outbox, int64(1.8e18)
	apply := func(commands ...book.Command) {
		for _, c := range commands {
			now += 1_234_567
			c.Time = now
			o.Take(m.Apply(&c, nil))
			o.Flush(func([]uint16) {})
		}
	}
	firm := book.MakeClientID("FIRM")
	apply(book.Command{Kind: book.RaiseBehaviour, Code: book.KnownBehaviour()},
		book.Command{Kind: book.ListInstrument, ClientID: book.MakeClientID("ABC"), Price: 100, Qty: 1},
		book.Command{Kind: book.AddParticipant, ClientID: firm},
		book.Command{Kind: book.AddSession, ClientID: book.MakeClientID("A"), OrigID: firm},
		book.Command{Kind: book.SystemEvent, Code: book.StartOfMarketHours},
		book.Command{Kind: book.Logon, Session: 1, InSeq: 1})
	for n := range orders {
		s, id := m.Session(1), fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, n)))
		apply(book.Command{Kind: book.Enter, Session: 1, Epoch: s.Epoch, InSeq: s.NextIn, Instrument: 1,
			Side: []book.Side{book.Buy, book.Sell}[n%2], Qty: 100, Price: int64(1000 + n/2*7919%40),
			ClientID: book.MakeClientID(id[:idLength])})
	}
	_, reports := o.Reports.Kept(1)
	if reports < 2*orders {
		t.Fatalf("%d orders have only %d reports", orders, reports)
	}

	dir := t.TempDir()
	var a *archive.Archive
	sources := func() []archive.Source { return append(o.Reports.Sources(), ArchivedFeed{o.Feed, a}) }
	a = archive.New(archive.Options{Dir: dir, Sources: sources, Warn: func(err error) { t.Error(err) }})
	if err := a.Flush(func() bool { return true }); err != nil {
		t.Fatal(err)
	}
	files, _ := filepath.Glob(filepath.Join(dir, "*"))
	size := 0
	for _, name := range files {
		info, err := os.Stat(name)
		if err != nil {
			t.Fatal(err)
		}
		size += int(info.Size())
	}
	return size / int(reports+o.Feed.Next())
}

func TestTheArchiveTakesWhatTheManualSays(t *testing.T) {
	const stated = 60
	for _, idLength := range []int{16, 36} {
		if each := archivedBytesEach(t, idLength); each > stated*11/10 || each < stated*3/4 {
			t.Errorf("with ids of %d bytes, a message takes %d bytes, and not %d", idLength, each, stated)
		}
	}
	setting, _ := reflect.TypeFor[config.Journal]().FieldByName("ArchiveBytes")
	if comment := setting.Tag.Get("comment"); !strings.Contains(comment, fmt.Sprintf("about %d bytes", stated)) {
		t.Errorf("the setting says: %s", comment)
	}
	page, err := os.ReadFile("../../docs/operate/sizing.md")
	if want := fmt.Sprint(stated, " × messages"); !strings.Contains(string(page), want) {
		t.Errorf("sizing.md does not say %q: %v", want, err)
	}
}
