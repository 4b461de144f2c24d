package book

import "unsafe"

// textOf returns a part of encoded details as a string, without a copy: each report reads its
// order's details. Invariant: the bytes of an entry of a DetailsTable are never written again.
func textOf(encoded []byte) string { return unsafe.String(unsafe.SliceData(encoded), len(encoded)) }
