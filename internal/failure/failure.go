// Package failure says in what way a request to a replica has failed. Callers decide by the HTTP
// status or by the type of the error, so that a message for people can be reworded at any time.
package failure

import (
	"crypto/tls"
	"errors"
	"net"
	"net/http"
)

// These four answers share their HTTP status with other answers, and released programs recognize
// them by their bytes. So they are codes of the protocol, and must never change. Add no more of
// them: give a new kind of answer a status or a header.
const (
	// Starting is the answer about the status of a replica that has none yet.
	Starting = "the replica is starting"
	// NotLeader begins the refusal of an operator's action by a replica that is not the leader.
	NotLeader = "this replica is not the leader; ask the leader"
	// NoJournal is the answer about the journal of a replica that keeps none.
	NoJournal = "this replica keeps no journal"
	// OtherCluster begins the refusal of a request that is meant for another cluster. It is a
	// format for the id of the receiver's cluster.
	OtherCluster = "this address belongs to the cluster with the id %s, not to "
)

// Answer is the error for an HTTP answer whose status is not OK.
type Answer struct {
	Status int
	Text   string
}

func (a Answer) Error() string { return a.Text }

// Refused reports whether a request has failed for a certificate or a login. Its receiver runs.
func Refused(err error) bool {
	answer, _ := errors.AsType[Answer](err)
	return answer.Status == http.StatusUnauthorized || answer.Status == http.StatusForbidden || InTLS(err)
}

// InTLS reports whether one end of a connection has refused the other's handshake.
func InTLS(err error) bool {
	// Package tls reports the alerts that it receives and sends as these two operations.
	call, is := errors.AsType[*net.OpError](err)
	isAlert := is && (call.Op == "remote error" || call.Op == "local error")
	isPlain := errors.As(err, new(tls.RecordHeaderError)) || errors.Is(err, http.ErrSchemeMismatch)
	return isAlert || isPlain || errors.As(err, new(*tls.CertificateVerificationError))
}
