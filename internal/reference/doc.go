// Package reference compares reference data, and turns the differences into records for the log.
// Reference data are the calendars, instruments, participants, FIX sessions, OUCH accounts,
// operators and the schedule. Commands, files, the status and doctor all go through this package.
//
//	state, err := reference.Read(look, currency, file) // from the replicated state
//	changes := state.Differences(file)                 // what would make the state equal to the file
//	err = state.Check(changes, limits)
//	for _, c := range state.Commanded(changes) {
//		propose(c.Records())
//	}
//
// An Entry is one instrument, session or the like. Data holds entries in the shape of a
// configuration file, and State those of a market. files.go has the rule by which a replica's file
// changes the state without a command, fee_losses.go the fee rates that cause a warning, and
// persons.go the rule for the name of a removed participant.
package reference
