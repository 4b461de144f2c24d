package book

import "unsafe"

// textOf returns a part of encoded details as a string. It avoids a copy, because every report
// reads its order's details. This is safe only because an entry of a DetailsTable never changes
// after it is added.
func textOf(encoded []byte) string { return unsafe.String(unsafe.SliceData(encoded), len(encoded)) }
