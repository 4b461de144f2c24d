package replica

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
)

// withAdvice adds advice for the operator to an error about one of the replica's directories.
func withAdvice(err error) error {
	switch {
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%w; this process runs as user %d: "+
			"give it the directory and all that is in it (chown -R)", err, os.Getuid())
	case errors.Is(err, syscall.EROFS):
		return fmt.Errorf("%w; mount that disk for writing "+
			"(with systemd, also name it in ReadWritePaths= of the unit), or choose another directory", err)
	}
	return err
}

// hint names a command of Config.Tool in parentheses, for the end of a piece of advice. It returns
// "" if there is no such program.
func (c *Config) hint(command string) string {
	if c.Tool == "" {
		return ""
	}
	return " (" + c.Tool + " " + command + ")"
}
