package kv

import "exchange/kv/memory"

// Kinds of requests, in memory and in the log.
const (
	KindGet    = 1
	KindPut    = 2
	KindDelete = 3
)

// Kinds of answers.
const (
	Found   = 1 // of a get, with the value; of a put or delete: there was a value before
	Missing = 2
	Expired = 3 // the store has forgotten this client, and with it which requests it executed
)

// Hello is the first line that a client sends on its connection to a replica, as JSON. The replica
// answers with a Welcome, and with another one when its memory is open to the client. The
// connection stays open as long as that.
type Hello struct {
	Session uint64 `json:"session"` // chosen at random
	Next    uint64 `json:"next"`    // number of the first request without an answer, from 1
	Host    string `json:"host"`    // tcp, verbs: address of the client's memory
}

// Welcome says where the replica's memory is, or why the client is refused.
type Welcome struct {
	memory.Place
	Refused string `json:"refused,omitempty"`
}

// MaxHello bounds the line, bytes.
const MaxHello = 4096
