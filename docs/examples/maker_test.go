//go:build long

package examples_test

import (
	"bufio"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/connect"
	"exchange/fix"
)

// checkMaker takes the example maker through a sweep, a halt, the leader's kill, and another sweep.
func checkMaker(t *testing.T, bin string) {
	c := startInstalledWith(t, 3)
	operator := func(line string) {
		if out, err := command(t, program, append(strings.Fields(line), "-c", c.Config(1))...).Output(); err != nil {
			t.Fatalf("%s: %v\n%s", line, err, out)
		}
	}
	list, file := "symbol,tick,lot\n", filepath.Join(t.TempDir(), "instruments.csv")
	for n := 1; n <= 100; n++ {
		list += fmt.Sprintf("S%d,0.01,1\n", n)
	}
	if err := os.WriteFile(file, []byte(list), 0o600); err != nil {
		t.Fatal(err)
	}
	operator("admin instrument import " + file)
	operator("admin session change CLIENT1 --protection-window 1h --protection-qty 50")
	authority, err := os.ReadFile(c.Base().Replication.TLSAuthority)
	if err != nil {
		t.Fatal(err)
	}
	o := connect.Options{TLS: &tls.Config{RootCAs: x509.NewCertPool()},
		Credentials: connect.Credentials{Sender: "CLIENT2", Target: "EXCHANGE", Username: "CLIENT2", Password: password}}
	o.TLS.RootCAs.AppendCertsFromPEM(authority)
	for _, member := range c.Members() {
		o.Addresses = append(o.Addresses, member.FIX)
	}
	taker, err := connect.FIX(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	defer taker.Close()

	maker := command(t, filepath.Join(bin, "maker"), o.Addresses...)
	maker.Env = append(maker.Environ(), "EXCHANGE_PASSWORD="+password, "EXCHANGE_AUTHORITY="+string(authority))
	out, err := maker.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := maker.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = maker.Wait() })
	// The function await returns how many fills the maker has printed before a line with the text.
	lines := bufio.NewScanner(out)
	await := func(text string) (fills int) {
		for lines.Scan() {
			t.Log(lines.Text())
			if strings.Contains(lines.Text(), text) {
				return fills
			}
			fills += strings.Count(lines.Text(), "filled 10 ")
		}
		t.Fatalf("the maker has ended without %q", text)
		return 0
	}
	// A sweep can meet an empty book during a failover, so the taker repeats it until the trip.
	sweep := func() {
		tripped, ended := make(chan struct{}), make(chan struct{})
		go func() {
			defer close(ended)
			for {
				taker.Do(buyEverything)
				select {
				case <-tripped:
					return
				case <-t.Context().Done():
					return
				case <-time.After(5 * time.Second):
				}
			}
		}()
		fills := await("protection has tripped")
		close(tripped)
		<-ended
		if fills != 5 {
			t.Errorf("a sweep has filled %d quotes, want 5", fills)
		}
		await("quoting 200 sides")
	}

	await("quoting 200 sides")
	sweep()
	operator("admin halt S7")
	await("in S7: instrument is halted")
	operator("admin resume S7")
	await("quoting 200 sides")
	survey, err := c.WaitServing(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Kill(survey.Leader, true); err != nil {
		t.Fatal(err)
	}
	sweep()
}

// buyEverything sends an order for each of the maker's offers, in one write.
func buyEverything(i *fix.Initiator, now int64) {
	for n := 1; n <= 100; n++ {
		i.NewOrderSingle(now, &fix.Order{ClOrdID: []byte(rand.Text()), Symbol: fmt.Append(nil, "S", n), Side: book.Buy,
			Type: book.Limit, TIF: book.ImmediateOrCancel, Price: 10_2000, Qty: 10})
	}
}
