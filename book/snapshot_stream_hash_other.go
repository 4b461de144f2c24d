//go:build !amd64 && !arm64

package book

const hasAES = false

func rollAES(uint64, *Command, *Event, int) uint64 { panic("book: no AES instructions") }
