// Package ending makes sure that clients notice quickly when a process is killed.
//
// The kernel closes a dead process's connections only after all its threads have ended and its
// memory is freed. That takes long if a thread waits for a disk, or if the process has much memory.
// Meanwhile clients do not know that the process is dead, and new clients can still connect.
//
// CloseFirst therefore starts a watchdog, which is called the keeper in the code and in the output
// of ps. It is a second process that shares the memory and the open files. It resets the
// connections as soon as the first thread of the watched process has died, and frees the memory
// later.
//
// As a result, a killed process's locks and ports may outlast it by about a millisecond.
package ending
