package week

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"path/filepath"

	"exchange/internal/config"
	"exchange/internal/pemfile"
	"exchange/internal/replicaapi"
	"exchange/internal/wait"
)

// The week runs on the cluster that docs/operate/deploying.md installs. All clients use TLS, and
// check the name that the hosts' certificates share. The operator uses the port admin. The files
// have no reference data: `exchange found` and `exchange admin apply` create the market.

// loadCertificates reads the authority for the clients, and replica 1's key for the operator.
func (w *week) loadCertificates() error {
	base := w.cluster.Base()
	authority, err := pemfile.ReadCertificates(w.authority())
	if err != nil {
		return err
	}
	w.clientTLS = &tls.Config{RootCAs: authority.Pool(), ServerName: base.Cluster}
	w.operatorTLS, err = base.InnerTLS()
	return err
}

func (w *week) authority() string { return w.cluster.Base().Replication.TLSAuthority }

func (w *week) member(id int) config.Member { return w.cluster.Members()[id-1] }

// dial connects as a client does. The context bounds the connection and its handshake.
func (w *week) dial(ctx context.Context, address string) (net.Conn, error) {
	dialer := tls.Dialer{Config: w.clientTLS}
	return dialer.DialContext(ctx, "tcp", address)
}

// createMarket founds the cluster, and gives it the reference data. It returns the leader's status.
func (w *week) createMarket(ctx context.Context) (*replicaapi.Status, error) {
	if err := w.found(ctx); err != nil {
		return nil, err
	}
	leader, err := w.awaitVersion(ctx)
	if err != nil {
		return nil, err
	}
	text, err := w.cluster.Base().Encode()
	if err != nil {
		return nil, err
	}
	file := filepath.Join(w.scratch, "market.toml")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		return nil, err
	}
	_, err = w.admin(ctx, "apply", file)
	return leader, err
}

// found repeats `exchange found` until the cluster has begun, or until a replica has ended.
func (w *week) found(ctx context.Context) (err error) {
	timeout := w.wait(ctx, "exchange found", func() bool {
		if _, err = w.operate(ctx, "found", "-c", w.cluster.Config(1)); err != nil {
			wait.Sleep(ctx, retryEvery)
		}
		return err == nil || w.deadReplica() != nil
	})
	return cmp.Or(w.deadReplica(), errors.Join(timeout, err))
}
