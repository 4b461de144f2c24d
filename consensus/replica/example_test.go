package replica_test

import (
	"encoding/binary"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"exchange/consensus/replica"
)

// counter is a Machine. Each command is a decimal integer, and the answer is the sum so far.
type counter struct{ sum int64 }

func (c *counter) Apply(command []byte) []byte {
	n, err := strconv.ParseInt(string(command), 10, 64)
	if err != nil {
		return []byte("not a number")
	}
	c.sum += n
	return strconv.AppendInt(nil, c.sum, 10)
}

func (c *counter) Snapshot(w io.Writer) error { return binary.Write(w, binary.LittleEndian, c.sum) }
func (c *counter) Restore(r io.Reader) error  { return binary.Read(r, binary.LittleEndian, &c.sum) }

// This example runs a counter in a cluster of one replica. With more members, each replica must
// also serve Service.Handler at its State address, as the program examples/counter does.
func Example() {
	dir, err := os.MkdirTemp("", "counter")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)

	service, err := replica.OpenMachine(replica.Config{
		Cluster: "counter",
		ID:      1,
		Dir:     dir,
		Journal: filepath.Join(dir, "journal"),
		Found:   true, // only for the first start of a new cluster
		Members: []replica.Member{{ID: 1, State: "127.0.0.1:0", Replication: "127.0.0.1:0"}},
	}, &counter{})
	if err != nil {
		log.Fatal(err)
	}
	go func() {
		if err := service.Run(); err != nil {
			log.Fatal(err)
		}
	}()

	// Only the leader executes commands, so wait until this replica is elected.
	r := service.Replica()
	for !r.Status().Current {
		time.Sleep(time.Millisecond)
	}
	for _, command := range []string{"40", "2", "two"} {
		answer, err := service.Execute(nil, []byte(command))
		if err != nil {
			log.Fatal(err)
		}
		fmt.Printf("%s\n", answer)
	}

	r.Stop()
	<-r.Stopped()
	// Output:
	// 40
	// 42
	// not a number
}
