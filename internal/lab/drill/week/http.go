package week

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"

	"exchange/internal/wait"
)

// refusal is an answer with another status than 200.
type refusal struct {
	status int
	text   string
}

func (r refusal) Error() string { return fmt.Sprintf("%s (status %d)", r.text, r.status) }

// final reports whether a request has its answer, so that the manual does not advise to repeat it.
func final(err error) bool {
	r, refused := errors.AsType[refusal](err)
	return err == nil || refused && r.status <= http.StatusInternalServerError
}

// port is the address of an HTTPS port, with the TLS configuration of its client.
type port struct {
	address string
	tls     *tls.Config
}

func (w *week) publicPort(replica int) port { return port{w.member(replica).HTTPTLS, w.clientTLS} }
func (w *week) adminPort(replica int) port  { return port{w.member(replica).Admin, w.operatorTLS} }

// web returns a client that makes a connection for each request.
func (w *week) web(secure *tls.Config) *http.Client {
	return &http.Client{Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: secure}, Timeout: w.o.Patience}
}

// call sends one HTTP request.
func (l *life) call(ctx context.Context, to port, method, target string, header http.Header,
	body []byte) ([]byte, http.Header, error) {
	q, err := http.NewRequestWithContext(ctx, method, "https://"+to.address+target, bytes.NewReader(body))
	if err != nil {
		return nil, nil, err
	}
	maps.Copy(q.Header, header)
	answer, err := l.web(to.tls).Do(q)
	if err != nil {
		return nil, nil, err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode != http.StatusOK {
		err = refusal{answer.StatusCode, fmt.Sprintf("%s %s: %s", method, target, bytes.TrimSpace(text))}
	}
	return text, answer.Header, err
}

// anyReplica tries one replica after the other, until a request has its answer.
func (l *life) anyReplica(ctx context.Context, first int, try func(replica int) error) (err error) {
	if timeout := l.wait(ctx, "an answer of any replica", func() bool {
		err = try(1 + first%l.o.Cluster.Replicas)
		first++
		if !final(err) {
			wait.Sleep(ctx, surveyEvery)
		}
		return final(err)
	}); timeout != nil {
		return fmt.Errorf("%w (the last one: %v)", timeout, err)
	}
	return err
}
