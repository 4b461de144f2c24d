//go:build (!unix && !windows) || aix

package connect

import (
	"errors"
	"os"
)

var busyErrors []error

func lockFile(*os.File) error {
	return errors.New("it cannot be locked on this system; save the state with AppendState")
}
