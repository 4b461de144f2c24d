// Package ringlink carries a byte stream in each direction through memory that a replica shares
// with one client. The page ring/README.md defines the handshake and the layout. Package ring
// uses it in the client, and package eventloop uses it in the replica.
//
// A client connects to a Unix socket, and receives its own shared memory with two ring buffers. The
// socket stays open, and closing it ends the connection. A side that wants to sleep asks the other
// side for a bell, which is one wake-up byte on the socket. While both sides poll, they make no
// system calls.
//
// Neither side trusts the shared memory. Each keeps its own positions, and copies each frame before
// checking it.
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
