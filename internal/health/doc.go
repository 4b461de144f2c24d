// Package health judges a cluster by the statuses of its replicas. The command `exchange status`
// and the operator's page both show what it finds, so neither can miss an alarm of the other. It
// sends no request and reads no clock.
//
//	s := health.NewSurvey(answers)
//	verdict, lines := s.Verdict(), health.Report(s, false)
//
// To add an alarm, call out.alarm or out.warn in a function that Report calls.
//
//	survey.go   the replicas' answers, and who leads
//	quorum.go   whether a majority can commit; could_not_ask.go says when nobody can tell
//	verdict.go  whether the market trades, and how many more failures it survives
//	line.go     a line of the report, and its level
//	status*.go  the report, by subject
//	summary.go  the short report of a healthy cluster
//	events.go   the latest changes, such as those of the leader
package health
