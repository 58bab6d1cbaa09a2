// The application of segmentio/kafka-go, which only reads; see ../README.md.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/segmentio/kafka-go"
)

func main() {
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers:        []string{os.Args[2]},
		Topic:          os.Args[4],
		IsolationLevel: kafka.ReadCommitted,
		MaxWait:        500 * time.Millisecond,
		ErrorLogger:    log.Default(),
	})
	for {
		message, err := reader.ReadMessage(context.Background())
		if err != nil {
			log.Fatal(err)
		}
		if !isMarker(message) {
			fmt.Println("record", message.Offset)
		}
	}
}

// isMarker recognises a transaction marker by its key. The library hands markers to the application on any broker.
func isMarker(message kafka.Message) bool {
	const abort, commit = "\x00\x00\x00\x00", "\x00\x00\x00\x01"
	return string(message.Key) == abort || string(message.Key) == commit
}
