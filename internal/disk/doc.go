// Package disk has what writers of files need besides package os: syncs of files and directories,
// the safe replacement of a file, the free space, and a way to drop a file from the cache.
package disk
