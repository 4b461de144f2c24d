// Package cli has what the commands of both programs do alike: exit statuses, the signals that end
// a command, and standard output. The packages below it have help texts, usage errors and files.
package cli

import (
	"errors"
	"os"

	"exchange/internal/cli/helptext"
	"exchange/internal/cli/release"
	"exchange/internal/cli/usage"

	"github.com/spf13/cobra"
)

// Exit statuses, the same for every command.
const (
	ExitFailed    = 1 // the thing asked for did not hold
	ExitCannotRun = 2 // usage, configuration, port in use
	ExitUnsafe    = 3 // a safety violation was seen: lost, doubled, diverged
)

type exitError struct {
	status int
	error
}

func (e exitError) Unwrap() error { return e.error }

// WithStatus gives an error an exit status.
func WithStatus(status int, err error) error { return exitError{status, err} }

// Failed marks an error as "did not hold". An unmarked error means that the command could not be
// run, and so does ErrStopped. nil stays nil.
func Failed(err error) error {
	if err == nil || errors.Is(err, ErrStopped) {
		return err
	}
	return exitError{ExitFailed, err}
}

// Unsafe marks an error as a safety violation.
func Unsafe(err error) error { return exitError{ExitUnsafe, err} }

// StatusOf is the exit status for an error.
func StatusOf(err error) int {
	var exit exitError
	if errors.As(err, &exit) {
		return exit.status
	}
	return ExitCannotRun
}

// Program completes a program's root command: its version, its manual, the errors for wrong use,
// and help that fits the terminal. All other commands have to be added before.
func Program(root *cobra.Command) *cobra.Command {
	root.SilenceErrors, root.SilenceUsage = true, true
	root.Version = release.Built().String()
	root.SetVersionTemplate(root.Name() + " {{.Version}}\n")
	root.CompletionOptions.HiddenDefaultCmd = true
	root.AddCommand(manualCommand())
	usage.Explain(root)
	helptext.Fit(root)
	return root
}

// Execute runs the command that the program's arguments name. Output that could not be written is
// an error too.
func Execute(root *cobra.Command) error {
	out := &standardOutput{File: os.Stdout}
	root.SetOut(out)
	if err := usage.Execute(root); err != nil {
		return err
	}
	return out.failure()
}
