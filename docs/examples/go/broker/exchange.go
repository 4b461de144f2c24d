package main

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"time"
)

// exchange sends signed requests to the replicas. It stays at a replica while that one answers.
type exchange struct {
	key      struct{ Participant, Key, Secret, Passphrase string }
	replicas []string
	at       int
}

// newExchange reads the output of `exchange admin key add --json`.
func newExchange(keyFile string, replicas []string) *exchange {
	x := &exchange{replicas: replicas}
	text, err := os.ReadFile(keyFile)
	check(err)
	check(json.Unmarshal(text, &x.key))
	return x
}

// enter sends an order until the exchange accepts or refuses it. All tries have the same
// client_oid, so they make at most one order.
func (x *exchange) enter(id string, o *order) (refusal error) {
	body, err := json.Marshal(map[string]any{"client_oid": id, "account": o.Customer, "product_id": product,
		"side": o.Side, "size": o.Size, "price": dollars(o.Price)})
	check(err)
	for {
		status, answer, err := x.post("/orders", body)
		switch {
		case err != nil:
			log.Printf("%s: %v; trying again", id, err)
		case status == http.StatusOK:
			return nil
		case status == http.StatusBadRequest, status == http.StatusNotFound:
			return fmt.Errorf("refused: %s", answer)
		case status == http.StatusTooManyRequests, status == http.StatusServiceUnavailable:
			log.Printf("%s: %s; trying again", id, answer)
		default:
			log.Fatalf("%s: status %d: %s", id, status, answer)
		}
		x.at = (x.at + 1) % len(x.replicas)
		time.Sleep(200 * time.Millisecond)
	}
}

// post returns an error if no whole answer comes.
func (x *exchange) post(path string, body []byte) (status int, answer []byte, err error) {
	secret, err := base64.StdEncoding.DecodeString(x.key.Secret)
	check(err)
	now, mac := fmt.Sprint(time.Now().Unix()), hmac.New(sha256.New, secret)
	fmt.Fprintf(mac, "%sPOST%s%s", now, path, body)
	request, err := http.NewRequest(http.MethodPost, x.replicas[x.at]+path, bytes.NewReader(body))
	check(err)
	request.Header.Set("CB-ACCESS-KEY", x.key.Key)
	request.Header.Set("CB-ACCESS-PASSPHRASE", x.key.Passphrase)
	request.Header.Set("CB-ACCESS-TIMESTAMP", now)
	request.Header.Set("CB-ACCESS-SIGN", base64.StdEncoding.EncodeToString(mac.Sum(nil)))
	response, err := (&http.Client{Timeout: 10 * time.Second}).Do(request)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	answer, err = io.ReadAll(response.Body)
	return response.StatusCode, answer, err
}
