// Package disk has what the writers of large files need of the system besides package os.
package disk
