package install

import (
	"os"
	"syscall"

	"exchange/internal/disk"
)

// replace writes a file. A new file is private. A replaced file keeps its mode, and as root its
// owner too, because a container may read the folder as another user.
func replace(path string, text []byte) error {
	old, noFile := os.Stat(path)
	if err := disk.Replace(path, text); err != nil || noFile != nil {
		return err
	}
	if os.Geteuid() == 0 {
		owner := old.Sys().(*syscall.Stat_t)
		if err := os.Lchown(path, int(owner.Uid), int(owner.Gid)); err != nil {
			return err
		}
	}
	return os.Chmod(path, old.Mode().Perm())
}
