// Package lineedit reads lines from a terminal, with editing keys and a history of the last 100
// lines. Output that is written meanwhile appears above the line that is being typed.
//
//	editor, err := lineedit.Start(os.Stdin, os.Stdout, "order> ", lines, cancel)
//	defer editor.Close()
//	fmt.Fprintln(editor, "a report")
package lineedit

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/signal"
	"sync"
	"syscall"

	"golang.org/x/term"
)

// Editor holds a terminal in raw mode. Its methods may be called by any goroutine.
type Editor struct {
	device  device
	line    *term.Terminal
	before  *term.State
	resized chan os.Signal
}

// Start sends each typed line to lines, which it closes at Ctrl-D. In raw mode Ctrl-C raises no
// signal, so the editor calls interrupt. keyboard and screen are the same terminal.
func Start(keyboard *os.File, screen io.Writer, prompt string, lines chan<- string, interrupt func()) (*Editor, error) {
	e := &Editor{device: device{keyboard: keyboard, screen: screen, interrupt: interrupt}, resized: make(chan os.Signal, 1)}
	var err error
	e.before, err = term.MakeRaw(int(e.Fd()))
	if err != nil {
		return nil, fmt.Errorf("prepare the terminal for line editing: %w; set TERM=dumb to do without", err)
	}
	e.line = term.NewTerminal(&e.device, prompt)
	signal.Notify(e.resized, syscall.SIGWINCH)
	e.resize()
	go func() {
		for range e.resized {
			e.resize()
		}
	}()
	go func() {
		for line, err := e.line.ReadLine(); err == nil; line, err = e.line.ReadLine() {
			lines <- line
		}
		close(lines)
		_, _ = io.Copy(io.Discard, &e.device) // Ctrl-C has to work after Ctrl-D too
	}()
	return e, nil
}

func (e *Editor) resize() {
	if columns, rows, err := term.GetSize(int(e.Fd())); err == nil && columns > 0 {
		_ = e.line.SetSize(columns, rows) // a terminal that fails ends the reader too
	}
}

// Write shows whole lines above the line that is being typed.
func (e *Editor) Write(b []byte) (int, error) { return e.line.Write(b) }

// Fd is the terminal's file descriptor, for writers that ask for its size.
func (e *Editor) Fd() uintptr { return e.device.keyboard.Fd() }

// Close erases the prompt, and puts the terminal back into its earlier mode.
func (e *Editor) Close() error {
	signal.Stop(e.resized)
	close(e.resized)
	e.device.mu.Lock()
	defer e.device.mu.Unlock()
	_, _ = io.WriteString(e.device.screen, "\r\x1b[J")
	e.device.screen = io.Discard // the reader may be about to draw the next prompt
	return term.Restore(int(e.Fd()), e.before)
}

// device is the terminal as package term uses it, which reports Ctrl-C and Ctrl-D alike.
type device struct {
	keyboard  *os.File
	interrupt func()

	mu     sync.Mutex
	screen io.Writer
}

const ctrlC = 3

func (d *device) Read(b []byte) (int, error) {
	n, err := d.keyboard.Read(b)
	if bytes.IndexByte(b[:n], ctrlC) >= 0 {
		d.interrupt()
	}
	return n, err
}

func (d *device) Write(b []byte) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.screen.Write(b)
}
