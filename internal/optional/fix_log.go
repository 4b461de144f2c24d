package optional

// FIXLog is the directory of one FIX connection that logs the client's mistakes. Its methods must
// not block. Only NoteLogout gets text from the client.
type FIXLog interface {
	// NoteExpected is called before the acceptor closes a connection that has not logged on. The
	// text says what the client should have sent.
	NoteExpected(expected string)
	// NoteGarbled is called for each garbled message after the Logon. The function expected is
	// valid only during the call. It builds its text on demand, so that a flood costs little.
	NoteGarbled(reason string, expected func() string)
	// NoteLogout is called with the Text (58) of the client's Logout. It must not keep the slice.
	NoteLogout(text []byte)
}
