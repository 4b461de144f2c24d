// Package disk has what writers of files need besides package os: syncs of files and directories,
// the safe replacement of a file, the free space, a way to drop a file from the cache, and the
// directory for shared memory.
package disk
