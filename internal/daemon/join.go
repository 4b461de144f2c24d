package daemon

import (
	"context"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"exchange/internal/config"
	"exchange/internal/membership"
)

// Join holds the flags of a host that joins without a file.
type Join struct {
	ID                          int
	Address, Dir                string
	Certificate, Key, Authority string
}

// file writes the flags into the host's own file, and returns its path.
func (j *Join) file() (path string, err error) {
	keys := map[string]string{"replication.tls_certificate": j.Certificate, "replication.tls_key": j.Key,
		"replication.tls_authority": j.Authority}
	for key, file := range keys {
		if file != "" {
			keys[key], err = filepath.Abs(file)
			if err != nil {
				return "", err
			}
		}
	}
	return membership.WriteOwnFile(j.Dir, j.ID, j.Address, keys)
}

// join gets the cluster's settings for a host that joins, and waits until it is a member. stopped:
// a signal has ended the wait. After a SIGHUP, which also arrives in reloads, join begins again
// with the present files, because wrong certificates or a wrong address may have kept the host out.
func join(o *Options, reloads <-chan os.Signal) (stopped bool, err error) {
	if o.Join.Address != "" {
		o.File, err = o.Join.file()
		if err != nil {
			return false, err
		}
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	waits := func(why string) {
		if o.Leashed {
			go func() {
				_, _ = io.Copy(io.Discard, os.Stdin)
				stop()
			}()
		}
		_ = notifyReady() // Run reports a failure
		if log, end, err := openLog(o, "info"); err == nil {
			log.Warn().Msg(why)
			endsWithin(logPatience, end)
		}
	}
	for {
		attempt, end := signal.NotifyContext(ctx, syscall.SIGHUP)
		err = config.Join(attempt, o.File, waits)
		end()
		if ctx.Err() != nil {
			return true, nil
		}
		select {
		case <-reloads:
		default:
			return false, err
		}
	}
}
