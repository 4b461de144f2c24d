package helm

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

const nodeAddress = "10.244.0.1"

// node stands in for the kubelet and the cluster's DNS. It runs a pod as the API server describes
// it: in a network namespace with a new address, as its user, on a read-only root with its volumes.
type node struct {
	*controlPlane
	program string
	names   sync.Map // the published addresses, by name in the form of a DNS query
	started int
	pods    map[string]*pod // the newest of each name
	down    string          // the pod whose host has failed
	// reported has the pods that the API server takes for ready.
	reported map[string]bool
	removed  map[string]bool // the pods of removed members that have not exited for that yet
	// jobOutput is what the last pod of a Job has printed.
	jobOutput string
}

type probe struct{ HTTPGet struct{ Path, Port string } }

// podSpec is what the node reads of a pod.
type podSpec struct {
	Hostname, Subdomain string
	SecurityContext     struct{ RunAsUser, RunAsGroup, FSGroup int }
	Containers          []struct {
		Args  []string
		Ports []struct {
			Name          string
			ContainerPort int
		}
		VolumeMounts                  []struct{ Name, MountPath string }
		SecurityContext               struct{ ReadOnlyRootFilesystem bool }
		LivenessProbe, ReadinessProbe probe
	}
	Volumes []struct {
		Name   string
		Secret struct {
			SecretName  string
			DefaultMode os.FileMode
		}
		EmptyDir              struct{ Medium, SizeLimit string }
		PersistentVolumeClaim struct{ ClaimName string }
	}
}

type podObject struct {
	Metadata struct{ Name, UID string }
	Spec     podSpec
}

type pod struct {
	*node
	*server       // its container
	spec          podSpec
	name, address string
	uid           string
	netns         string
	runs          bool     // as last reported
	memory        []string // its mounted volumes in memory
}

func startNode(k *controlPlane) *node {
	n := &node{controlPlane: k, program: os.Getenv("EXCHANGE"), pods: map[string]*pod{},
		reported: map[string]bool{}, removed: map[string]bool{}}
	server, err := net.ListenPacket("udp", nodeAddress+":53")
	k.must(err)
	k.t.Cleanup(func() { server.Close() })
	go func() {
		for query := make([]byte, 1500); ; {
			size, from, err := server.ReadFrom(query)
			if err != nil {
				return
			}
			_, _ = server.WriteTo(n.answer(query[:size]), from)
		}
	}()
	return n
}

// answer answers a DNS query with one question (RFC 1035, section 4.1).
func (n *node) answer(query []byte) []byte {
	const header, typeA, noSuchName = 12, 1, 3
	end := header + bytes.IndexByte(query[header:], 0)
	a := append([]byte{query[0], query[1], 0x85, 0x80, 0, 1, 0, 0, 0, 0, 0, 0}, query[header:end+5]...)
	if address, published := n.names.Load(string(query[header:end])); !published {
		a[3] |= noSuchName
	} else if query[end+2] == typeA {
		a[7] = 1
		a = append(append(a, 0xc0, header, 0, typeA, 0, 1, 0, 0, 0, 5, 0, 4), address.([]byte)...)
	}
	return a
}

func (p *pod) dnsName() (name string) {
	for _, label := range []string{p.spec.Hostname, p.spec.Subdomain, namespace, "svc", "cluster", "local"} {
		name += string(rune(len(label))) + label
	}
	return name
}

// publish lets the pod's name resolve to its address.
func (p *pod) publish() { p.names.Store(p.dnsName(), netip.MustParseAddr(p.address).AsSlice()) }

// end removes the pod with its address. Its name is left to the caller.
func (p *pod) end(signal syscall.Signal) {
	p.stop(signal)
	p.freeMemory()
	p.run("ip", "link", "delete", p.netns)
	delete(p.pods, p.name)
}

// startPod runs a pod once the controller has made it. Its name is not published yet.
func (n *node) startPod(name string) *pod {
	var object podObject
	n.until("there is a pod "+name, func() error { return n.get(core+"pods/"+name, &object) })
	n.started++
	p := &pod{node: n, spec: object.Spec, name: name, uid: object.Metadata.UID, netns: fmt.Sprint("pod", n.started),
		address: fmt.Sprint("10.244.0.", 1+n.started)}
	n.run("sh", "-ec", `ip netns add $1; ip link add $1 type veth peer eth0 netns $1; ip link set $1 master pods up
		ip -n $1 address add $2/24 dev eth0; ip -n $1 link set eth0 up; ip -n $1 link set lo up`, "-", p.netns, p.address)
	n.write(p.netns+"/root/etc/resolv.conf", "nameserver "+nodeAddress+"\n")
	p.mountMemory(defaultShm, "64Mi")
	for _, v := range p.spec.Volumes {
		if v.EmptyDir.Medium == "Memory" {
			p.mountMemory(v.Name, v.EmptyDir.SizeLimit)
		}
	}
	p.startContainer()
	n.pods[name] = p
	return p
}

// defaultShm is the /dev/shm that a container runtime gives each pod. The host's must stay out of
// reach: `exchange clean` cannot tell whether a journal of another mount namespace is gone, so it
// would keep what a killed pod has left there.
const defaultShm = "default-shm"

// mountMemory makes a volume in memory, which ends with the pod, or with the test's namespace.
func (p *pod) mountMemory(name, size string) {
	dir := p.volume(name)
	p.must(os.MkdirAll(dir, 0o700))
	p.must(syscall.Mount("none", dir, "tmpfs", 0, "size="+strings.TrimSuffix(size, "i")))
	p.memory = append(p.memory, dir)
	p.t.Cleanup(p.freeMemory)
}

func (p *pod) freeMemory() {
	for _, dir := range p.memory {
		p.must(syscall.Unmount(dir, syscall.MNT_DETACH))
	}
	p.memory = nil
}

// keepsJournalInMemory reports whether the entries that are not on disk survive the container.
func (p *pod) keepsJournalInMemory() bool {
	return slices.ContainsFunc(p.memory, func(dir string) bool {
		rings, _ := filepath.Glob(dir + "/exchange-journal-*")
		return len(rings) > 0
	})
}

// startContainer runs the pod's program, with the Secrets as they are now.
func (p *pod) startContainer() {
	p.writeVolumes()
	args := p.spec.Containers[0].Args
	for i := range args {
		args[i] = strings.ReplaceAll(args[i], "$(POD)", p.name)
	}
	p.server = p.start(p.name, p.inside(args...))
}

// volume is the directory of one of the pod's volumes. A claim outlives the pod.
func (p *pod) volume(name string) string {
	for _, v := range p.spec.Volumes {
		if claim := v.PersistentVolumeClaim.ClaimName; v.Name == name && claim != "" {
			return filepath.Join(p.dir, "claims", claim)
		}
	}
	return filepath.Join(p.dir, p.netns, name)
}

// writeVolumes makes the volumes as a kubelet does: they belong to root and the pod's group, and a
// Secret's files are links.
func (p *pod) writeVolumes() {
	group := p.spec.SecurityContext.FSGroup
	for _, v := range p.spec.Volumes {
		dir := p.volume(v.Name)
		p.must(os.MkdirAll(dir, 0o700))
		p.must(os.Chown(dir, 0, group))
		p.must(os.Chmod(dir, 0o775|os.ModeSetgid))
		if v.Secret.SecretName == "" {
			continue
		}
		var secret struct{ Data map[string][]byte }
		p.must(p.get(core+"secrets/"+v.Secret.SecretName, &secret))
		p.must(os.MkdirAll(dir+"/..data", 0o755))
		for file, data := range secret.Data {
			p.must(os.WriteFile(dir+"/..data/"+file, data, v.Secret.DefaultMode))
			_ = os.Symlink("..data/"+file, filepath.Join(dir, file)) // there already after an update
		}
	}
}

// inside is a command of the exchange in the pod's container. Its mounts are its own.
func (p *pod) inside(args ...string) *exec.Cmd {
	c, root := p.spec.Containers[0], filepath.Join(p.dir, p.netns, "root")
	script := "root=" + root + `
		bind() { mkdir -p $root$2; mount --rbind $1 $root$2; }
		mount --bind $root $root
		for d in /lib /lib64 /proc /dev; do [ ! -e $d ] || bind $d $d; done
		bind ` + p.volume(defaultShm) + ` /dev/shm
		bind ` + filepath.Dir(p.program) + " /program\n"
	for _, m := range c.VolumeMounts {
		script += "bind " + p.volume(m.Name) + " " + m.MountPath + "\n"
	}
	if c.SecurityContext.ReadOnlyRootFilesystem {
		script += "mount -o remount,bind,ro $root\n"
	}
	script += fmt.Sprintf(`exec chroot --userspec=%d:%d $root /program/%s "$@"`, p.spec.SecurityContext.RunAsUser,
		p.spec.SecurityContext.RunAsGroup, filepath.Base(p.program))
	command := exec.Command("ip", append([]string{"netns", "exec", p.netns, "sh", "-ec", script, "-"}, args...)...)
	command.Env = []string{"PATH=" + os.Getenv("PATH")}
	return command
}

// exchange runs a command with the pod's configuration, as with kubectl exec.
func (p *pod) exchange(args ...string) (string, error) {
	return outputOf(p.inside(append(args, "-c", p.file())...))
}

func (p *pod) file() string { return "/etc/exchange/" + p.name + ".toml" }

// at is the address of a named port.
func (p *pod) at(port string) string {
	for _, declared := range p.spec.Containers[0].Ports {
		if declared.Name == port {
			return fmt.Sprint(p.address, ":", declared.ContainerPort)
		}
	}
	return "no port " + port
}

func (p *pod) alive() error { return p.probe(p.spec.Containers[0].LivenessProbe) }
func (p *pod) ready() error { return p.probe(p.spec.Containers[0].ReadinessProbe) }

func (p *pod) probe(of probe) error {
	_, err := fetch("http://" + p.at(of.HTTPGet.Port) + of.HTTPGet.Path)
	return err
}

func fetch(url string) (string, error) {
	client := http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	answer, err := client.Get(url)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %s", url, answer.Status, body)
	}
	return string(body), err
}
