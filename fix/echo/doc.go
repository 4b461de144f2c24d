// Command echo is a FIX acceptor for external test suites of the session protocol. It uses package
// fix, with an application that sends each NewOrderSingle and SecurityDefinition back to the
// client:
//
//	go run ./fix/echo --listen 127.0.0.1:5001 --sender ISLD --target TW --begin-string FIX.4.4 --reset-on-logon
//
// It serves one session and has no consensus. A book.Market applies each command at once.
//
//	main.go         the flags
//	venue.go        the market, and the store of sent messages
//	application.go  the application that sends messages back
//	connection.go   one TCP connection
package main
