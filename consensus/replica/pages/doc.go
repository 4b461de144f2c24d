// Package pages puts the memory of a process into large pages, and gets pages before they are used,
// where the system supports that.
package pages
