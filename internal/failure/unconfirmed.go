package failure

import "strings"

// UnconfirmedHeader marks the HTTP answer for an Unconfirmed.
const UnconfirmedHeader = "Exchange-Needs-Yes"

// Unconfirmed is the refusal of a request that would destroy something, and lacks the parameter
// yes. Only the leader decides that, so scripts, programs and people all meet the same rule.
type Unconfirmed string

const howToConfirm = "; to confirm, repeat the command with --yes"

// NeedsYes returns the refusal of a request that needs a yes for the given reason.
func NeedsYes(why string) Unconfirmed {
	return Unconfirmed("nothing was changed, because " + why + howToConfirm)
}

func (u Unconfirmed) Error() string { return string(u) }

// Reason returns the text without the advice to use --yes, for a person who is asked at once.
func (u Unconfirmed) Reason() string { return strings.Replace(string(u), howToConfirm, "", 1) }
