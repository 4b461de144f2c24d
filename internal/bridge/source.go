package bridge

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"exchange/book"
	"exchange/internal/records"
	"exchange/internal/replicaapi"
	"exchange/internal/wait"
)

// Times after which a silent replica is left.
const (
	// answerTimeout is for the beginning of an answer, and for each entry.
	answerTimeout = records.IdleLimit + 2*time.Second
	// filesTimeout is for what a replica has to look for on its disk.
	filesTimeout = time.Minute
)

// source asks the replicas in turn. One goroutine at a time uses it.
type source struct {
	*Options
	notices *notices
	client  *replicaapi.Client
	// addresses are Options.Replicas and the members that a replica has named, the next one first.
	addresses []string
	// limits are the highest that a replica has named.
	limits book.Limits
	body   *bufio.Reader
	// clusterID is that of the cluster that is read. resumes: the stream has messages, with which
	// the log is compared.
	clusterID atomic.Pointer[string]
	resumes   bool
	// contact is the replica that has answered last. Any goroutine may read it.
	contact atomic.Pointer[contact]
}

func newSource(o *Options, n *notices) *source {
	s := &source{Options: o, notices: n, addresses: slices.Clone(o.Replicas), body: bufio.NewReaderSize(nil, 256<<10),
		client: replicaapi.NewClient(replicaapi.Options{TLS: anyMember(o.TLS), Operator: o.Operator, Password: o.Password,
			Dial: dialPresent})}
	s.clusterID.Store(&o.ClusterID)
	return s
}

// dialPresent connects to the address that a name has now. A replica keeps a name's last address,
// but a bridge would send the operator's password to whichever host has that address next.
func dialPresent(address string) (net.Conn, error) {
	return net.DialTimeout("tcp", address, dialTimeout)
}

const dialTimeout = 10 * time.Second

// memberName is the name in a replica's certificate.
var memberName = regexp.MustCompile(`^replica-\d+(\..+)$`)

// anyMember lets the name of one member stand for all members of its cluster.
func anyMember(c *tls.Config) *tls.Config {
	if c == nil || c.InsecureSkipVerify || !memberName.MatchString(c.ServerName) {
		return c
	}
	cluster := memberName.FindStringSubmatch(c.ServerName)[1]
	c = c.Clone()
	c.InsecureSkipVerify = true // VerifyConnection verifies instead
	c.VerifyConnection = func(s tls.ConnectionState) error {
		o := x509.VerifyOptions{Roots: c.RootCAs, Intermediates: x509.NewCertPool(), DNSName: c.ServerName}
		for _, more := range s.PeerCertificates[1:] {
			o.Intermediates.AddCert(more)
		}
		for _, name := range s.PeerCertificates[0].DNSNames {
			if parts := memberName.FindStringSubmatch(name); parts != nil && parts[1] == cluster {
				o.DNSName = name
			}
		}
		if _, err := s.PeerCertificates[0].Verify(o); err != nil {
			return &tls.CertificateVerificationError{Err: err}
		}
		return nil
	}
	return c
}

// turn makes the next replica the one that is asked.
func (s *source) turn() { s.addresses = append(s.addresses[1:], s.addresses[0]) }

func (s *source) learn(members []string) {
	current := s.addresses[0]
	s.addresses = slices.DeleteFunc(s.addresses, func(a string) bool {
		return a != current && !slices.Contains(members, a) && !slices.Contains(s.Replicas, a)
	})
	for _, a := range slices.Backward(members) { // the last members are the last to lead
		if !slices.Contains(s.addresses, a) {
			s.addresses = append(s.addresses, a)
		}
	}
}

// reader gets an answer. An error makes the source ask the next replica, unless it is final.
type reader func(*records.Head, *bufio.Reader) error

// final tells whether no other replica would help.
func final(err error) bool {
	return errors.Is(err, records.ErrStale) || errors.As(err, new(records.ExecutionError))
}

var errLeads = errors.New("it leads")

// refusal is an answer that will not change: a wrong login, or a replica that cannot serve bridges.
type refusal struct{ error }

func (r refusal) Unwrap() error { return r.error }

// round has the results of asking each replica once.
type round struct {
	gaps, refusals, failures []string
	leader                   string
	restored                 []string // the ids of other clusters that were restored
}

func (r *round) add(address string, err error) {
	line := fmt.Sprintf("%s: %v", address, err)
	if other, is := errors.AsType[otherCluster](err); is && other.restored {
		r.restored = append(r.restored, other.id)
	}
	switch {
	case errors.Is(err, errLeads):
		r.leader = address
	case errors.As(err, new(records.GapError)):
		r.gaps = append(r.gaps, line)
	case errors.As(err, new(refusal)):
		r.refusals = append(r.refusals, line)
	default:
		r.failures = append(r.failures, line)
	}
}

func (r *round) String() string {
	return strings.Join(slices.Concat(r.gaps, r.refusals, slices.Sorted(slices.Values(r.failures))), ". ")
}

// ask tries the replicas until read has taken an answer. The leader is asked only for what a
// follower lacks. A gap is final when every replica has it, or after gapPatience.
func (s *source) ask(ctx context.Context, what string, entry uint64, read reader) error {
	for lacking := (time.Time{}); ; {
		var r round
		request := records.Request{Ask: what, Entry: entry}
		for asked := 0; asked < len(s.addresses); asked++ {
			err := s.get(ctx, s.addresses[0], request, read)
			if err == nil || final(err) || ctx.Err() != nil {
				return err
			}
			r.add(s.addresses[0], err)
			s.turn()
		}
		if (s.resumes || what == records.AskEntries) && s.followRestore(&r) {
			continue
		}
		request.OfLeader = r.leader != "" && len(r.gaps) > 0
		if request.OfLeader {
			err := s.get(ctx, r.leader, request, read)
			if err == nil || final(err) || ctx.Err() != nil {
				return err
			}
			r.add(r.leader, err)
		}
		if len(r.gaps) == 0 || lacking.IsZero() {
			lacking = time.Now()
		}
		switch {
		case len(r.gaps) > 0 && (len(r.failures) == 0 || time.Since(lacking) >= gapPatience):
			return fmt.Errorf("the bridge needs entry %d of the log, and no replica can give it; nothing was left out. %v. "+
				"Put the missing days back on a replica, or begin a new stream with --stream and --from-day", entry, &r)
		case len(r.refusals) > 0 && len(r.failures) == 0:
			return usagef("no replica lets the bridge read its log. %v", &r)
		}
		s.notices.trouble("no replica but a leader can be read; trying again. %v", &r)
		if err := wait.Sleep(ctx, retryPause*time.Duration(1+4*len(r.gaps)+4*len(r.refusals))); err != nil {
			return err
		}
	}
}

// renewToken reads the replica's token again, because the replica may have written its first one,
// or a new one, since the bridge has started. While the file is missing, the old token stays valid.
func (s *source) renewToken() {
	if s.Token == nil {
		return
	}
	o := s.client.Options()
	if token := s.Token(); token != "" && token != o.Token {
		o.Token = token
		s.client = replicaapi.NewClient(o)
	}
}

// get makes one request.
func (s *source) get(ctx context.Context, address string, q records.Request, read reader) error {
	s.renewToken()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	body := &watchedReader{timeout: filesTimeout, timer: time.AfterFunc(answerTimeout, func() { cancel(errSilent) })}
	defer body.timer.Stop()
	answer, err := s.client.Open(ctx, address, replicaapi.LogPath+"?"+q.Query())
	if failure, failed := errors.AsType[*url.Error](err); failed {
		switch {
		case failure.Op == "parse":
			return refusal{err}
		case errors.As(err, new(*tls.CertificateVerificationError)):
			return refusal{failure.Err}
		}
		return failure.Err
	} else if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return statusError(answer)
	}
	body.Reader = answer.Body
	s.body.Reset(body)
	h, err := records.ReadHead(s.body)
	if err == nil {
		err = s.checkCluster(h)
	}
	if err != nil {
		return err
	}
	s.contact.Store(&contact{address, s.client})
	s.learn(h.Members)
	h.RaiseLimits(s.limits)
	s.limits, body.timeout = h.Limits, answerTimeout
	switch {
	case h.Leads:
		return errLeads
	case h.Gap != "":
		return records.GapError(h.Gap)
	}
	if err = read(h, s.body); errors.Is(err, io.EOF) {
		return errors.New("it has no new entries")
	}
	return err
}

func statusError(answer *http.Response) error {
	text, _ := io.ReadAll(io.LimitReader(answer.Body, 1<<10))
	err := errors.New(strings.TrimSpace(string(text)))
	switch answer.StatusCode {
	case http.StatusNotFound:
		return refusal{errors.New("it does not serve bridges; name the port http or admin of a replica")}
	case http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden, http.StatusNotImplemented:
		return refusal{err}
	}
	return err
}

var errSilent = errors.New("it does not answer in time")

// watchedReader runs a timer while it waits, and not while the bridge waits for NATS.
type watchedReader struct {
	io.Reader
	timer   *time.Timer
	timeout time.Duration
}

func (r *watchedReader) Read(b []byte) (int, error) {
	r.timer.Reset(r.timeout)
	defer r.timer.Stop()
	return r.Reader.Read(b)
}
