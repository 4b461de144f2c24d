package apikey

import (
	"bytes"
	"encoding/base64"
	"testing"

	"exchange/book"
)

var limits = book.Limits{Orders: 16, ClientIDs: 16, PriceNodes: 16, Instruments: 1, Participants: 2, Sessions: 4}

// apply applies records, and gives what they have put into the log.
func apply(t *testing.T, m *book.Market, records ...book.Record) (log []byte) {
	t.Helper()
	for _, r := range records {
		commands, err := m.AppendRecord(nil, r, 1)
		if why := m.Preview(r).Reason; err != nil || why != book.NoReason {
			t.Fatal(err, why)
		}
		for _, c := range commands {
			m.Apply(&c, nil)
			log = append(append(log, c.ClientID[:]...), c.OrigID[:]...)
		}
	}
	return log
}

func marketOf(t *testing.T, participants ...string) *book.Market {
	m := book.InitialMarket(limits)
	m.Apply(&book.Command{Kind: book.RaiseBehaviour, Code: book.VenueVersion}, nil)
	for _, name := range participants {
		apply(t, m, book.ParticipantChange{ParticipantSpec: book.ParticipantSpec{Name: name}})
	}
	return m
}

func TestASnapshotIsEnoughToCheckAKeyAndHasNoSecret(t *testing.T) {
	m, c := marketOf(t, "FIRM"), New("FIRM")
	log, snapshot := apply(t, m, c.Record(true, 15)), m.AppendSnapshot(nil)
	want, _ := base64.StdEncoding.DecodeString(c.Secret)
	for _, secret := range [][]byte{[]byte(c.Secret), want, []byte(c.Passphrase)} {
		if bytes.Contains(log, secret) || bytes.Contains(snapshot, secret) || !bytes.Contains(log, []byte(c.Hash)) {
			t.Errorf("the log or the snapshot has %q, or the log lacks the hash", secret)
		}
	}
	restored, err := book.RestoreMarket(limits, snapshot)
	if err != nil || restored.Hash() != m.Hash() {
		t.Fatal(err)
	}
	var table Table
	table.Follow(restored)
	k := table.Find(c.Key)
	if secret, ok := k.Secret(c.Passphrase); !ok || len(secret) != 64 || !bytes.Equal(secret, want) {
		t.Errorf("the secret is %x, want %x", secret, want)
	}
	if k.Participant != "FIRM" || !k.Trade || k.MaxRate != 15 {
		t.Errorf("%+v", k)
	}
	for _, wrong := range []string{"", c.Passphrase + "0", c.Secret, c.Hash, New("FIRM").Passphrase} {
		if secret, ok := k.Secret(wrong); ok || secret != nil {
			t.Errorf("the passphrase %q is accepted", wrong)
		}
	}
}

func TestKeysEndWithTheirParticipant(t *testing.T) {
	m, ann, bob := marketOf(t, "ANN", "BOB"), New("ANN"), New("BOB")
	var table Table
	apply(t, m, ann.Record(true, 0), bob.Record(false, 0))
	table.Follow(m)
	before := table.Find(bob.Key)
	apply(t, m, book.ParticipantChange{ParticipantSpec: book.ParticipantSpec{Name: "ANN"}, Op: book.OpRemove},
		book.ParticipantChange{ParticipantSpec: book.ParticipantSpec{Name: "ANN"}})
	table.Follow(m)
	if table.Find(ann.Key) != nil || before == nil || table.Find(bob.Key) != before {
		t.Errorf("the keys are %v", m.APIKeys())
	}
}

// Stored keys must keep their secrets. The values were computed with openssl.
func TestStoredHashKeepsItsSecret(t *testing.T) {
	k, err := Parse(book.APIKey{Settings: `{"hash":"1:000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f` +
		`eee8807a47570067c8a831fff73309598191008bbb93393783b2a073b3ff5a5f"}`})
	if err != nil {
		t.Fatal(err)
	}
	secret, _ := k.Secret("open sesame")
	if is := Sign(secret, "1700000000", "POST", "/orders?a=b", []byte("{}")); is != "E837Cn/hjDPer1FPCov+3UTb6LRwAexQKJDktbNmkvQ=" {
		t.Errorf("the signature is %s", is)
	}
}
