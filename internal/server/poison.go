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

// A command is poisoned if replicas crash when they execute it. An operator can set such a command
// aside. Package consensus/replica finds the command and replaces its entry, and
// book.Market.SetAside chooses the commands that take its place. This file connects the two.

// Describe returns a text that says what a command of the next entry is, and who sent it. The
// entry's first command has the number 1.
func (s *staged) Describe(payload []byte, command int) string {
	commands, err := commandsUpTo(payload, command)
	if err != nil {
		return err.Error()
	}
	return s.Market.Explain(&commands[command-1])
}

// Amend returns the payload of the next entry, rewritten so that the command which crashes replicas
// is not executed.
func (s *staged) Amend(payload []byte, p replica.Poison) ([]byte, error) {
	return amend(s.Market, payload, p)
}

func amend(m *book.Market, payload []byte, p replica.Poison) (amended []byte, err error) {
	commands, err := commandsUpTo(payload, p.Command)
	if err != nil {
		return nil, err
	}
	when := time.Unix(0, p.SetAside).UTC().Format(time.RFC3339)
	commands, err = m.SetAside(commands, p.Command-1, book.ActionNote{
		Operator: p.Operator, Subject: p.String(), Result: "set aside at " + when + "; the market is halted",
	})
	for i := range commands {
		amended = commands[i].AppendTo(amended)
	}
	return amended, err
}

// commandsUpTo decodes all commands of an entry. The parameter least is the position of a command
// that the entry must have, counted from 1. commandsUpTo returns an error if the entry has no such
// command, or cannot be decoded.
func commandsUpTo(payload []byte, least int) (all []book.Command, err error) {
	if all, err = state.AppendCommands(nil, payload); err != nil {
		return nil, fmt.Errorf("the entry cannot be read: %w", err)
	}
	if least < 1 || least > len(all) {
		return nil, fmt.Errorf("the entry has no command %d", least)
	}
	return all, nil
}

// PlantPanic is for drills. It makes the replica panic after it has executed a request whose client
// order id contains text, unless the gateway has already rejected that request. If the id also
// contains "KILL", the process sends itself SIGKILL instead. PlantPanic must be called before Run.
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
