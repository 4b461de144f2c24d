package login

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"strings"

	"exchange/internal/cli/textfile"

	"github.com/spf13/cobra"
	"golang.org/x/term"
)

// PasswordVariable is the environment's variable with a password: arguments are seen by everybody
// on the host.
const PasswordVariable = "EXCHANGE_PASSWORD"

// Password is the one of the argument, of the file, or of the environment; empty: none was
// given.
func Password(argument, file string) (string, error) {
	switch {
	case argument != "":
		return argument, nil
	case file != "":
		line, err := FromFile(file)
		if err != nil {
			return "", fmt.Errorf("--password-file: %w", err)
		}
		if line == "" {
			return "", fmt.Errorf("--password-file: the first line of %s is empty; write the password there", file)
		}
		return line, nil
	}
	return os.Getenv(PasswordVariable), nil
}

// FromFile returns the first line of a password file. It warns on standard error if the line begins
// or ends with white space.
func FromFile(file string) (string, error) {
	text, err := textfile.Read(file)
	line, _, _ := strings.Cut(string(text), "\n")
	warnOfBlanks(os.Stderr, line, "in "+file)
	return line, err
}

// warnOfBlanks warns if a password begins or ends with white space, which an editor does not show.
// The white space stays, because a stored hash may include it.
func warnOfBlanks(w io.Writer, password, where string) {
	if strings.TrimSpace(password) != password {
		fmt.Fprintf(w, "warning: the password %s begins or ends with white space, which counts as part of it\n", where)
	}
}

// maxPassword is the limit of a new password, in bytes.
const maxPassword = 1024

// ReadPassword asks for a new password on the terminal, or reads a line of standard input.
func ReadPassword(c *cobra.Command) (string, error) {
	// In UTF-16, a password has up to twice as many bytes. The rest is for the end of the line.
	in := &io.LimitedReader{R: c.InOrStdin(), N: 4 * maxPassword}
	password, err := readPassword(c, in)
	if len(password) > maxPassword || password == "" && in.N == 0 {
		return "", fmt.Errorf("the password has more than the limit of %d bytes; choose a shorter one", maxPassword)
	}
	return password, err
}

func readPassword(c *cobra.Command, piped io.Reader) (string, error) {
	if in, ok := c.InOrStdin().(*os.File); ok && term.IsTerminal(int(in.Fd())) {
		fmt.Fprint(c.ErrOrStderr(), "password: ")
		text, err := term.ReadPassword(int(in.Fd()))
		fmt.Fprintln(c.ErrOrStderr())
		return string(text), err
	}
	line, err := bufio.NewReader(textfile.NewReader(piped)).ReadString('\n')
	if err != nil && line == "" {
		return "", fmt.Errorf("no password on standard input: %w", err)
	}
	line = strings.TrimSuffix(line, "\n")
	warnOfBlanks(c.ErrOrStderr(), line, "on standard input")
	return line, nil
}
