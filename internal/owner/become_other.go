//go:build !linux

package owner

import "syscall"

// become gives up root's rights, because only Linux can separate them from the user.
func (u User) become() error {
	if err := syscall.Setgid(int(u.GID)); err != nil {
		return err
	}
	return syscall.Setuid(int(u.UID))
}
