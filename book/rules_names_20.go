package book

// This file lists what cluster version 20 has changed, in the same way as rules_names.go.
