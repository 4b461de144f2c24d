package book

import "unsafe"

// textOf returns bytes as a string without a copy, because every request and report reads them.
// They must not change while the string is in use. An entry of a DetailsTable never changes.
func textOf(encoded []byte) string { return unsafe.String(unsafe.SliceData(encoded), len(encoded)) }

// bytesOf returns a string as bytes without a copy. The caller must not change them.
func bytesOf(text string) []byte { return unsafe.Slice(unsafe.StringData(text), len(text)) }
