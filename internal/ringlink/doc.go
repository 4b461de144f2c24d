// Package ringlink carries a byte stream each way through memory that a replica shares with one
// client. docs/reference/rings.md defines the handshake and the layout. Package ring is the
// client's side, and package eventloop the replica's.
//
// A client connects to a Unix socket, and gets memory of its own with two rings. The socket stays
// open. Its end is the end of the connection, and a byte on it, a bell, wakes a side that has asked
// for one. While both sides poll, they make no system call.
//
// Neither side trusts the memory. Each keeps its own positions, and checks a copy of each frame.
//
// # Files
//
//	frames.go      the writer and the reader of one ring
//	link.go        both rings, the control page and the bells
//	handshake.go   how a client gets its memory
//	greetings.go   the bound on handshakes that one user leaves unfinished
//	listener.go    the socket's file, and the addresses of clients
//	system_*.go    the system calls, which only Linux has
package ringlink
