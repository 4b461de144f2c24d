// Command fix42 starts three replicas with FIX.4.2 sessions, and runs the client
// fix/peers/quickfix/fix42.cc against them. It kills the leader when the client prints "kill".
package main

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

const replicas = 3

// waitTimeout is how long the program waits for a leader.
const waitTimeout = 60 * time.Second

func main() {
	exchange := flag.String("exchange", "", "the exchange program")
	client := flag.String("client", "", "the client program")
	dictionary := flag.String("dictionary", "", "the client's FIX42.xml")
	port := flag.Int("base-port", 9600, "of the cluster")
	flag.Parse()
	if err := run(*exchange, *client, *dictionary, *port); err != nil {
		fmt.Fprintln(os.Stderr, "fix42:", err)
		os.Exit(1)
	}
}

// settings returns the contents of a replica's configuration file.
func settings(id, port int, dir string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "cluster = 'fix42'\nid = %d\ndir = '%s'\nparticipants = ['FIRM1', 'FIRM2']\n", id, dir)
	b.WriteString("durability = 'memory'\n\n[gateway]\nserve = 'leader'\nallow_no_credentials = true\n")
	for i := 1; i <= replicas; i++ {
		fmt.Fprintf(&b, "\n[[members]]\nid = %d\nfix = '127.0.0.1:%d'\nitch = '127.0.0.1:%d'\n"+
			"http = '127.0.0.1:%d'\nreplication = '127.0.0.1:%d'\nmold = ''\n",
			i, port+i, port+20+i, port+50+i, port+70+i)
	}
	b.WriteString("\n[[instruments]]\nsymbol = 'ABC'\ntick = '0.01'\nlot = 1\n")
	for i, sender := range []string{"BUYER", "SELLER"} {
		fmt.Fprintf(&b, "\n[[fix_sessions]]\nsender = '%s'\ntarget = 'EXCHANGE'\n"+
			"participant = 'FIRM%d'\nversion = 'FIX.4.2'\n", sender, i+1)
	}
	return b.String()
}

func run(exchange, client, dictionary string, port int) (err error) {
	dir, err := os.MkdirTemp("", "fix42")
	if err != nil {
		return err
	}
	defer func() {
		if err == nil {
			_ = os.RemoveAll(dir)
		} else {
			fmt.Fprintln(os.Stderr, "fix42: the replicas' logs are in", dir)
		}
	}()
	var addresses []string
	servers := map[int]*exec.Cmd{}
	for id := 1; id <= replicas; id++ {
		file := filepath.Join(dir, fmt.Sprintf("replica-%d.toml", id))
		if err := os.WriteFile(file, []byte(settings(id, port, filepath.Join(dir, "cluster"))), 0o666); err != nil {
			return err
		}
		log, err := os.Create(strings.TrimSuffix(file, "toml") + "log")
		if err != nil {
			return err
		}
		defer log.Close()
		c := exec.Command(exchange, "serve", "-c", file)
		c.Stdout, c.Stderr, c.SysProcAttr = log, log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
		if err := c.Start(); err != nil {
			return err
		}
		servers[id] = c
		addresses = append(addresses, fmt.Sprintf("127.0.0.1:%d", port+id))
		defer func() {
			_ = c.Process.Signal(syscall.SIGINT)
			_ = c.Wait()
		}()
	}
	if said, err := exec.Command(exchange, "found", "-c", filepath.Join(dir, "replica-1.toml")).CombinedOutput(); err != nil {
		return fmt.Errorf("exchange found: %w: %s", err, said)
	}
	if _, err := leader(port, 0); err != nil {
		return err
	}
	c := exec.Command(client, strings.Join(addresses, ","), filepath.Join(dir, "store"), dictionary)
	c.Stderr, c.SysProcAttr = os.Stderr, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	in, err := c.StdinPipe()
	if err != nil {
		return err
	}
	out, err := c.StdoutPipe()
	if err != nil {
		return err
	}
	if err := c.Start(); err != nil {
		return err
	}
	for lines := bufio.NewScanner(out); lines.Scan(); {
		fmt.Println(lines.Text())
		if lines.Text() != "kill" {
			continue
		}
		old, err := leader(port, 0)
		if err != nil {
			return err
		}
		if err := servers[old].Process.Kill(); err != nil {
			return err
		}
		next, err := leader(port, old)
		if err != nil {
			return err
		}
		fmt.Printf("replica %d led, %d leads\n", old, next)
		fmt.Fprintln(in)
	}
	return c.Wait()
}

// leader waits until there is a leader, and returns its id. It ignores the replica whose id is the
// last argument.
func leader(port, not int) (int, error) {
	client := http.Client{Timeout: time.Second}
	for end := time.Now().Add(waitTimeout); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		for id := 1; id <= replicas; id++ {
			answer, err := client.Get(fmt.Sprintf("http://127.0.0.1:%d/v1/status", port+50+id))
			if err != nil {
				continue
			}
			var status struct {
				Role string `json:"role"`
			}
			err = json.NewDecoder(answer.Body).Decode(&status)
			answer.Body.Close()
			if err == nil && status.Role == "leader" && id != not {
				return id, nil
			}
		}
	}
	return 0, fmt.Errorf("no leader in %v", waitTimeout)
}
