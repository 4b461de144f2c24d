// Package ending lets a killed process end quickly for its clients.
//
// The kernel closes a dead process's connections when all its threads have ended and its memory is
// free. A thread that waits for the disk delays that, and so does much memory. Meanwhile clients do
// not know that it is dead, and others still connect to it. CloseFirst starts the keeper: a process
// that shares the memory and the open files, resets the connections when the first thread has died,
// and frees the memory later.
//
// So a killed process's locks and ports may outlast it by about a millisecond.
package ending
