// Command counter replicates a sum over three processes on one host. A client sends numbers to any
// replica, one on each line, and gets the new sum back for each.
//
//	go run ./counter -id 1 -found &  go run ./counter -id 2 &  go run ./counter -id 3 &
//	printf '40\n2\n' | nc -q1 localhost 28001
package main

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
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
	"syscall"

	"exchange/consensus/replica"
)

// counter is the state machine: every replica applies the same numbers in the same order.
type counter struct{ sum int64 }

func (c *counter) Apply(number []byte) []byte {
	c.sum += int64(binary.LittleEndian.Uint64(number))
	return strconv.AppendInt(nil, c.sum, 10)
}

func (c *counter) Snapshot(w io.Writer) error { return binary.Write(w, binary.LittleEndian, c.sum) }
func (c *counter) Restore(r io.Reader) error  { return binary.Read(r, binary.LittleEndian, &c.sum) }

func main() {
	id := flag.Int("id", 1, "this replica, 1 to 3")
	dir := flag.String("dir", filepath.Join(os.TempDir(), "counter"), "directory of the cluster")
	port := flag.Int("port", 28000, "clients connect to port+1 to port+3; the six ports after those are the replicas' own")
	journal := flag.String("journal", "", "directory for the journals (default: journal in -dir)")
	durability := flag.String("durability", "disk", "disk, one-disk, memory, or none for no journal (replica.Config)")
	found := flag.Bool("found", false, "begin a new cluster; only if it has never run, or its data is lost")
	flag.Parse()
	cfg := replica.Config{Cluster: "counter", ID: *id, Dir: *dir, Durability: *durability, Found: *found}
	if *durability != replica.DurabilityNone {
		cfg.Journal = filepath.Join(cmp.Or(*journal, filepath.Join(*dir, "journal")), strconv.Itoa(*id))
	}
	cfg.Waits = func(why string) { log.Print(why) }
	for m := 1; m <= 3; m++ {
		member := replica.Member{ID: m, State: address(*port + 3 + m), Replication: address(*port + 6 + m)}
		cfg.Members = append(cfg.Members, member)
	}
	service, err := replica.OpenMachine(cfg, &counter{})
	if err != nil {
		log.Fatal(err)
	}
	serve := func(client net.Conn) {
		for lines := bufio.NewScanner(client); lines.Scan(); {
			number, err := strconv.ParseInt(lines.Text(), 10, 64)
			if err != nil {
				fmt.Fprintln(client, "send a whole number, like 5")
				continue
			}
			sum, err := service.Execute(nil, binary.LittleEndian.AppendUint64(nil, uint64(number)))
			if err != nil {
				return // the leader has changed, so the client must reconnect
			}
			fmt.Fprintf(client, "%s\n", sum)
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
