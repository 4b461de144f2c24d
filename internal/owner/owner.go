// Package owner has the rule that lets root work on a replica that runs as another user: new files
// in the replica's directories belong to the replica's user.
//
// The code that writes files does not know this rule. A command becomes that user before it writes
// anything, and keeps root's rights. So a command that is killed leaves no file of root's either.
//
//	err := owner.Of(cfg.Dir, cfg.ID).Become()
package owner

import (
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"syscall"
)

// User is the user that a replica runs as. The zero value is root.
type User struct {
	UID, GID uint32
	// Started is true if this user has started a replica, and does not merely own its directory.
	Started bool
}

// Of returns the user who has started the replica with this directory and id. Before the first
// start, it returns the user who has started another replica there, or else the directory's owner.
// A missing directory counts as the nearest one above it.
func Of(dir string, id int) User {
	dir, _ = filepath.Abs(dir) // The command reports an unknown working directory.
	own := filepath.Join(dir, fmt.Sprintf("replica-%d.incarnation", id))
	others, _ := filepath.Glob(filepath.Join(dir, "replica-*.incarnation"))
	var file syscall.Stat_t
	for _, path := range append([]string{own}, others...) {
		if syscall.Lstat(path, &file) == nil {
			return User{UID: file.Uid, GID: file.Gid, Started: true}
		}
	}
	for syscall.Stat(dir, &file) != nil && dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
	}
	return User{UID: file.Uid, GID: file.Gid}
}

// String returns the user's name, or the number of a user without a name.
func (u User) String() string {
	if account, err := user.LookupId(fmt.Sprint(u.UID)); err == nil {
		return account.Username
	}
	return fmt.Sprint(u.UID)
}

// servedByRoot reports whether this process is root's, and u is another user.
func (u User) servedByRoot() bool { return os.Geteuid() == 0 && u.UID != 0 }

// Become makes root's process continue as the user. For other callers than root, it does nothing.
// It may start the program again with the same arguments and process id, so the program must not
// have read its input or written anything. After an error, the process is still root's.
func (u User) Become() error {
	if !u.servedByRoot() {
		return nil
	}
	return u.become()
}

// Give makes the user the owner of a file that root has made. It serves a command that must stay
// root, because its other files are not the replica's.
func (u User) Give(path string) error {
	if !u.servedByRoot() {
		return nil
	}
	return os.Lchown(path, int(u.UID), int(u.GID))
}
