package helm

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// namespace enforces the strictest of the Pod Security Standards.
const namespace = "venue"

// controlPlane is etcd, an API server and the controllers of pods and claims. It has no nodes.
type controlPlane struct {
	t        *testing.T
	bin, dir string
	client   http.Client
}

// startControlPlane needs a network namespace that has nothing in it yet: the test takes fixed
// ports and addresses, and nothing that it starts can reach another host.
func startControlPlane(t *testing.T) *controlPlane {
	k := &controlPlane{t: t, bin: os.Getenv("EXCHANGE_KUBERNETES"), dir: t.TempDir()}
	if k.bin == "" {
		t.Skip("needs Helm and the programs of Kubernetes: .ci/run kubernetes")
	}
	links, _ := net.Interfaces()
	if slices.ContainsFunc(links, func(l net.Interface) bool { return l.Flags&net.FlagUp != 0 }) {
		t.Fatal("run this test below `unshare`, as .ci/run does")
	}
	k.run("sh", "-ec", `ip link set lo up; mkdir -p /run/netns; mount -t tmpfs none /run/netns
		ip link add pods address 02:00:00:00:00:01 type bridge
		ip address add `+nodeAddress+`/24 dev pods; ip link set pods up`)
	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	der, _ := x509.MarshalECPrivateKey(key)
	accounts := k.write("accounts.key", string(pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der})))
	t.Setenv("HOME", k.dir)
	t.Setenv("PATH", os.Getenv("PATH")+":"+k.bin)
	k.client.Transport = &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	kubeconfig := `{"apiVersion": "v1", "kind": "Config", "current-context": "c",
		"clusters": [{"name": "c", "cluster": {"server": "https://127.0.0.1:6443", "insecure-skip-tls-verify": true}}],
		"users": [{"name": "u", "user": {"token": "secret"}}],
		"contexts": [{"name": "c", "context": {"cluster": "c", "user": "u", "namespace": "` + namespace + `"}}]}`
	t.Setenv("KUBECONFIG", k.write("kubeconfig", kubeconfig))
	k.start("etcd", k.command("etcd", "--data-dir", k.dir+"/etcd", "--unsafe-no-fsync"))
	k.start("kube-apiserver", k.command("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379",
		"--cert-dir="+k.dir, "--bind-address=127.0.0.1", "--advertise-address="+nodeAddress,
		"--service-cluster-ip-range=10.96.0.0/24", "--service-account-issuer=https://127.0.0.1",
		"--service-account-key-file="+accounts, "--service-account-signing-key-file="+accounts,
		"--token-auth-file="+k.write("tokens",
			"secret,admin,1,system:masters\n"+
				"other,system:serviceaccount:kube-system:statefulset-controller,2,system:masters\n")))
	k.until("the API server is ready", func() error { return k.call("GET", "/readyz", "", nil) })
	k.start("kube-controller-manager", k.command("kube-controller-manager", "--leader-elect=false", "--secure-port=0",
		"--kubeconfig="+k.write("controller", strings.Replace(kubeconfig, "secret", "other", 1)),
		"--controllers=statefulset,job,serviceaccount,disruption,garbagecollector,pvc-protection"))
	k.run("kubectl", "create", "namespace", namespace)
	k.run("kubectl", "label", "namespace", namespace, "pod-security.kubernetes.io/enforce=restricted")
	return k
}

func (k *controlPlane) write(name, text string) (path string) {
	path = filepath.Join(k.dir, name)
	k.must(os.MkdirAll(filepath.Dir(path), 0o755))
	k.must(os.WriteFile(path, []byte(text), 0o644))
	return path
}

func (k *controlPlane) must(err error) {
	k.t.Helper()
	if err != nil {
		k.t.Fatal(err)
	}
}

func (k *controlPlane) command(program string, args ...string) *exec.Cmd {
	if _, err := os.Stat(filepath.Join(k.bin, program)); err == nil {
		program = filepath.Join(k.bin, program)
	}
	return exec.Command(program, args...)
}

func outputOf(c *exec.Cmd) (string, error) {
	var errors bytes.Buffer
	c.Stderr = &errors
	out, err := c.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s%s", filepath.Base(c.Path), err, out, &errors)
	}
	return string(out), err
}

func (k *controlPlane) try(program string, args ...string) (string, error) {
	return outputOf(k.command(program, args...))
}

func (k *controlPlane) run(program string, args ...string) string {
	k.t.Helper()
	out, err := k.try(program, args...)
	k.must(err)
	return out
}

// The paths of the namespace's objects begin with these.
const (
	core = "/api/v1/namespaces/" + namespace + "/"
	apps = "/apis/apps/v1/namespaces/" + namespace + "/"
)

// call makes a request of the API. The body of a PATCH is a merge patch, and into may be nil.
func (k *controlPlane) call(method, path, body string, into any) error {
	request, err := http.NewRequest(method, "https://127.0.0.1:6443"+path, strings.NewReader(body))
	k.must(err)
	request.Header = http.Header{"Authorization": {"Bearer secret"}, "Content-Type": {"application/json"}}
	if method == "PATCH" {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}
	answer, err := k.client.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if answer.StatusCode >= http.StatusMultipleChoices {
		return fmt.Errorf("%s %s: %s", method, path, text)
	} else if err != nil || into == nil {
		return err
	}
	return json.Unmarshal(text, into)
}

func (k *controlPlane) get(path string, into any) error { return k.call("GET", path, "", into) }

// server is a process that start has started.
type server struct {
	command *exec.Cmd
	log     string
	done    chan struct{} // closed when it has ended
	stopped bool
}

func (s *server) stop(signal syscall.Signal) {
	if !s.stopped && s.exit() == nil {
		_ = syscall.Kill(-s.command.Process.Pid, signal)
	}
	s.stopped = true
	<-s.done
}

// exit says how the server has ended by itself; nil: it runs, or the test has stopped it.
func (s *server) exit() *os.ProcessState {
	select {
	case <-s.done:
		if !s.stopped {
			return s.command.ProcessState
		}
	default:
	}
	return nil
}

// start runs a server until it is stopped, or the test ends. A failed test shows its last lines.
// Linux shares the processors by session, so each server gets its own, like a container.
func (k *controlPlane) start(name string, c *exec.Cmd) *server {
	log, err := os.CreateTemp(k.dir, "log")
	k.must(err)
	c.Stdout, c.Stderr, c.SysProcAttr = log, log, &syscall.SysProcAttr{Setsid: true}
	k.must(c.Start())
	s := &server{command: c, log: log.Name(), done: make(chan struct{})}
	go func() {
		_ = c.Wait()
		close(s.done)
	}()
	k.t.Cleanup(func() {
		s.stop(syscall.SIGKILL)
		log.Close()
		if text, _ := os.ReadFile(log.Name()); k.t.Failed() {
			lines := strings.Split(string(text), "\n")
			k.t.Logf("%s:\n%s", name, strings.Join(lines[max(0, len(lines)-12):], "\n"))
		}
	})
	return s
}

func (k *controlPlane) until(what string, fault func() error) {
	k.t.Helper()
	end := time.Now().Add(4 * time.Minute)
	for err := fault(); err != nil; err = fault() {
		if time.Now().After(end) {
			k.t.Fatalf("waited in vain until %s: %v", what, err)
		}
		time.Sleep(500 * time.Millisecond)
	}
}
