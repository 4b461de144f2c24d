//go:build !linux

package daemon

// refuseLargePages does nothing, because the tables use large pages only on Linux.
func refuseLargePages() {}
