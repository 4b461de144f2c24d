package memcached

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"io"
	"strings"
)

// A command in the log is what a client's command changes, so that all replicas do the same
// whatever their clocks say and whatever they have evicted:
//
//	u8 kind, u32 client flags, i64 expiry, u16 length of the key, key, value
//
// little endian. The expiry is absolute, in seconds; 0: never. An empty command changes nothing: it
// proves that this replica still leads. Older versions skip an unknown kind, or execute it as
// kindFlush. To a client, both look like an eviction.
const (
	kindSet    = 1
	kindDelete = 2
	kindFlush  = 3
	// binaryKey is added to the kind if memcached can take the key only in base64. Old journals
	// have such keys without this mark, and those commands are skipped.
	binaryKey = 0x10

	commandHeader = 1 + 4 + 8 + 2
)

// item is one that is stored.
type item struct {
	key    string
	flags  uint32
	expiry int64
	value  []byte
}

func (i *item) appendTo(dst []byte, kind byte) []byte {
	if kind != kindFlush && !plainKey(i.key) {
		kind |= binaryKey
	}
	dst = binary.LittleEndian.AppendUint32(append(dst, kind), i.flags)
	dst = binary.LittleEndian.AppendUint64(dst, uint64(i.expiry))
	dst = binary.LittleEndian.AppendUint16(dst, uint16(len(i.key)))
	return append(append(dst, i.key...), i.value...)
}

// appendWithLength appends a command as appendCommand does, without a copy in between.
func (i *item) appendWithLength(dst []byte, kind byte) []byte {
	dst = binary.LittleEndian.AppendUint32(dst, uint32(commandHeader+len(i.key)+len(i.value)))
	return i.appendTo(dst, kind)
}

// plainKey tells whether memcached reads the key as one word of a line.
func plainKey(key string) bool {
	return key != "" && len(key) <= maxKey && !strings.ContainsAny(key, " \n\x00")
}

// validKey tells whether memcached can take the key, as it is or in base64.
func validKey(key string) bool {
	return plainKey(key) || key != "" && base64.StdEncoding.EncodedLen(len(key)) <= maxKey
}

func encodeKey(key string) string { return base64.StdEncoding.EncodeToString([]byte(key)) }

// metaKey returns a key as mg and md take it: in base64 and with the flag b, if that is necessary.
func metaKey(key string) string {
	if plainKey(key) {
		return key
	}
	return encodeKey(key) + " b"
}

// validCommand tells whether memcached can execute a command. Sessions propose no others, but
// older versions did, and their journals are still read.
func validCommand(b []byte) bool {
	if len(b) < commandHeader || len(b) < commandHeader+int(binary.LittleEndian.Uint16(b[13:])) {
		return false
	}
	i, kind := decode(b)
	if kind != kindSet && kind != kindDelete {
		return b[0] == kindFlush
	}
	return plainKey(i.key) || b[0]&binaryKey != 0 && validKey(i.key)
}

// decode reads a valid command. The value lies in it.
func decode(b []byte) (i item, kind byte) {
	end := commandHeader + int(binary.LittleEndian.Uint16(b[13:]))
	flags, expiry := binary.LittleEndian.Uint32(b[1:]), int64(binary.LittleEndian.Uint64(b[5:]))
	return item{string(b[commandHeader:end]), flags, expiry, b[end:]}, b[0] &^ binaryKey
}

// appendRequest appends what memcached executes for a command. It answers with one line.
func appendRequest(dst, command []byte) []byte {
	switch i, kind := decode(command); kind {
	case kindSet:
		if plainKey(i.key) {
			dst = fmt.Appendf(dst, "set %s %d %d %d\r\n", i.key, i.flags, int32(i.expiry), len(i.value))
		} else {
			dst = fmt.Appendf(dst, "ms %s %d b F%d T%d\r\n", encodeKey(i.key), len(i.value), i.flags, int32(i.expiry))
		}
		return append(append(dst, i.value...), '\r', '\n')
	case kindDelete:
		return appendDelete(dst, i.key)
	default:
		return append(dst, "flush_all\r\n"...)
	}
}

// appendDelete uses the meta command, in which no key can be taken for the word noreply.
func appendDelete(dst []byte, key string) []byte { return fmt.Appendf(dst, "md %s\r\n", metaKey(key)) }

// appendCommand appends a command as a part of a state or of the feed: a u32 length, and the
// command. cutCommand and readCommand read it.
func appendCommand(dst, command []byte) []byte {
	return append(binary.LittleEndian.AppendUint32(dst, uint32(len(command))), command...)
}

func cutCommand(b []byte) (command, rest []byte) {
	end := 4 + binary.LittleEndian.Uint32(b)
	return b[4:end], b[end:]
}

func readCommand(r io.Reader) ([]byte, error) {
	var size [4]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		return nil, err // io.EOF: there is none
	}
	n := binary.LittleEndian.Uint32(size[:])
	if n > maxCommand || n < commandHeader {
		return nil, fmt.Errorf("a command of %d bytes", n)
	}
	b := make([]byte, n)
	if _, err := io.ReadFull(r, b); err != nil {
		return nil, io.ErrUnexpectedEOF
	}
	return b, nil
}
