// Command kv replicates a key-value map over three processes on one host. A client sends these
// lines to any replica: SET KEY VALUE, GET KEY or DEL KEY.
//
//	go run ./kv -id 1 -found &  go run ./kv -id 2 &  go run ./kv -id 3 &
//	printf 'SET color blue\nGET color\n' | nc -q1 localhost 28101
package main

import (
	"bufio"
	"cmp"
	"context"
	"encoding/gob"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"exchange/consensus/replica"
)

// store is the state machine. A read is a command too, so its answer is never out of date.
type store struct{ values map[string]string }

func (s *store) Apply(command []byte) []byte {
	name, rest, _ := strings.Cut(string(command), " ")
	key, value, _ := strings.Cut(rest, " ")
	switch name {
	case "SET":
		s.values[key] = value
	case "DEL":
		delete(s.values, key)
	case "GET":
		return []byte(s.values[key])
	default:
		return []byte("SET KEY VALUE, GET KEY or DEL KEY")
	}
	return []byte("OK")
}

func (s *store) Snapshot(w io.Writer) error { return gob.NewEncoder(w).Encode(s.values) }

func (s *store) Restore(r io.Reader) error {
	s.values = map[string]string{}
	return gob.NewDecoder(r).Decode(&s.values)
}

func main() {
	id := flag.Int("id", 1, "this replica, 1 to 3")
	dir := flag.String("dir", filepath.Join(os.TempDir(), "kv"), "directory of the cluster")
	port := flag.Int("port", 28100, "clients connect to port+1 to port+3; the six ports after those are the replicas' own")
	journal := flag.String("journal", "", "directory for the journals (default: journal in -dir)")
	durability := flag.String("durability", "disk", "disk, one-disk, memory, or none for no journal (replica.Config)")
	found := flag.Bool("found", false, "begin a new cluster; only if it has never run, or its data is lost")
	flag.Parse()
	cfg := replica.Config{Cluster: "kv", ID: *id, Dir: *dir, Durability: *durability, Found: *found}
	if *durability != replica.DurabilityNone {
		cfg.Journal = filepath.Join(cmp.Or(*journal, filepath.Join(*dir, "journal")), strconv.Itoa(*id))
	}
	cfg.Waits = func(why string) { log.Print(why) }
	for m := 1; m <= 3; m++ {
		member := replica.Member{ID: m, State: address(*port + 3 + m), Replication: address(*port + 6 + m)}
		cfg.Members = append(cfg.Members, member)
	}
	service, err := replica.OpenMachine(cfg, &store{values: map[string]string{}})
	if err != nil {
		log.Fatal(err)
	}
	serve := func(client net.Conn) {
		for lines := bufio.NewScanner(client); lines.Scan(); {
			answer, err := service.Execute(nil, lines.Bytes())
			if err != nil {
				return // the leader has changed, so the client must reconnect
			}
			fmt.Fprintf(client, "%s\n", answer)
		}
	}
	go func() { log.Fatal(http.ListenAndServe(address(*port+3+*id), service.Handler(serve))) }()
	clients, err := net.Listen("tcp", address(*port+*id))
	if err != nil {
		log.Fatal(err)
	}
	go func() { log.Fatal(service.ServeClients(clients, replica.Forward, serve)) }()
	signalled, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(signalled, service.Replica().Stop) // lets Run free the shared memory
	if err := service.Run(); err != nil {
		log.Fatal(err)
	}
}

func address(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }
