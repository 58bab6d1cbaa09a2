// What the applications of the Go libraries share; see README.md.
package main

import (
	"fmt"
	"log"
	"os"
	"time"
)

const pause = 200 * time.Millisecond

func main() {
	if os.Args[1] == "consume" {
		log.Fatal(consume(os.Args[2], os.Args[3]))
	}
	if os.Args[1] == "read" {
		log.Fatal(read(os.Args[2], os.Args[4]))
	}

	send, err := newProducer(os.Args[2], os.Args[3])
	if err != nil {
		log.Fatal(err)
	}
	for {
		value := fmt.Sprint(time.Now().UnixNano())
		if err := send(value); err != nil {
			fmt.Println("error", err)
		} else {
			fmt.Println("record", value)
		}
		time.Sleep(pause)
	}
}
