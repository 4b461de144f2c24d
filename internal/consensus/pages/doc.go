// Package pages moves a process's memory into large pages, and has the kernel allocate pages before
// they are used. It does nothing on systems that do not support this.
package pages
