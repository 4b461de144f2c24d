//go:build !amd64 || purego

package book

const hasStep = false

func catchUpAVX(*Market) {}

func foreseeNamedAVX(*Market, []Command) {}

func lookAheadAVX(*Market, *Command, uint, uint) bool { return false }

func stepAVX(*Market, *Command, uint32) int { panic("book: no such processor") }

// lookAheadAt takes the steps that fall due when a command takes the first one.
func (m *Market) lookAheadAt(commands []Command, at uint) { m.lookAheadSteps(commands, at) }

func (m *Market) finishPlain(*Command, *Event, int) bool { return false }

func (m *Market) finishCrossed(*Command, []Event, int) []Event { return nil }
