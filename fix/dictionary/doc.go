// Command dictionary generates the tables and tag names of package fix and
// docs/reference/generated/fix-fields.md. Its source is table.txt, the only place that defines the
// fields, types, values, groups and messages of all versions. `go generate ./fix` runs it. A test
// fails when the generated files in the repository are out of date.
//
//	table.go   reads table.txt and refuses contradictions
//	source.go  writes the Go tables and tag names
//	pages.go   writes docs/reference/generated/fix-fields.md
package main
