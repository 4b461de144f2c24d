package server

import (
	"bytes"
	"fmt"
	"os"
	"syscall"
	"time"

	"exchange/book"
	"exchange/consensus/replica"
	"exchange/internal/state"
)

// The exchange's part in setting a poisoned command aside. Package consensus/replica finds the
// command and replaces its entry; book.Market.SetAside says what takes the command's place.

// Describe says in words what a command of the next entry is, and whose.
func (s *staged) Describe(payload []byte, command int) string {
	commands, err := commandsUpTo(payload, command)
	if err != nil {
		return err.Error()
	}
	return s.Market.Explain(&commands[command-1])
}

// Amend returns the next entry with the poisoned command set aside.
func (s *staged) Amend(payload []byte, p replica.Poison) ([]byte, error) {
	return amend(s.Market, payload, p)
}

func amend(m *book.Market, payload []byte, p replica.Poison) (amended []byte, err error) {
	commands, err := commandsUpTo(payload, p.Command)
	if err != nil {
		return nil, err
	}
	decided := time.Unix(0, p.SetAside).UTC().Format(time.RFC3339)
	commands, err = m.SetAside(commands, p.Command-1, book.ActionNote{
		Operator: p.Operator, Subject: p.String(), Result: "set aside at " + decided + "; the market is halted",
	})
	for i := range commands {
		amended = commands[i].AppendTo(amended)
	}
	return amended, err
}

// commandsUpTo decodes all commands of an entry, which must have at least so many.
func commandsUpTo(payload []byte, least int) (all []book.Command, err error) {
	if all, err = state.AppendCommands(nil, payload); err != nil {
		return nil, fmt.Errorf("the entry cannot be read: %w", err)
	}
	if least < 1 || least > len(all) {
		return nil, fmt.Errorf("the entry has no command %d", least)
	}
	return all, nil
}

// PlantPanic is for drills: the replica panics when it has executed a request whose client id has
// the text, unless that request is refused beforehand. If the id also has "KILL", the process gets
// SIGKILL instead. It is called before Run.
func (r *Replica) PlantPanic(text string) {
	r.host.planted = func(c *book.Command) {
		if c.Session == 0 || c.Reason != book.NoReason || !bytes.Contains(c.ClientID[:], []byte(text)) {
			return
		}
		if bytes.Contains(c.ClientID[:], []byte("KILL")) {
			_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
			select {}
		}
		panic("a drill has planted this panic")
	}
	r.host.applied = func(c *book.Command, _ []book.Event) { r.host.planted(c) }
}
