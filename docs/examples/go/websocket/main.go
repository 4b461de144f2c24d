// This program prints the last trade in XYZ1 and each new one over WebSocket, until Ctrl-C.
package main

import (
	"fmt"
	"log"
	"os"

	"github.com/fasthttp/websocket"
)

func main() {
	if len(os.Args) != 2 {
		log.Fatal("argument: the HTTP address of any replica")
	}
	const request = `{"type":"subscribe","product_ids":["XYZ1-USD"],"channels":["matches"]`
	followDay(os.Args[1], request+`}`)
	for {
		followDay(os.Args[1], request+`,"from_sequence":0}`) // from the new day's first event
	}
}

// followDay prints trades, and returns when the next trading day begins.
func followDay(address, request string) {
	conn, _, err := websocket.DefaultDialer.Dial("ws://"+address+"/ws", nil)
	if err != nil {
		log.Fatal(err)
	}
	defer conn.Close()
	for err = conn.WriteMessage(websocket.TextMessage, []byte(request)); err == nil; {
		var m struct{ Type, Size, Price, Message, Reason string }
		err = conn.ReadJSON(&m)
		switch m.Type {
		case "match", "last_match":
			fmt.Printf("trade %s at %s\n", m.Size, m.Price)
		case "error":
			if m.Message == "the session of the feed is over" {
				return
			}
			log.Fatal(m.Message, ": ", m.Reason)
		}
	}
	log.Fatal(err)
}
