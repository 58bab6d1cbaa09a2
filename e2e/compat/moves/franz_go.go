// The application of franz-go; see README.md.
package main

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func newProducer(bootstrap, topic string) (func(string) error, error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(bootstrap), kgo.DefaultProduceTopic(topic))
	return func(value string) error {
		return client.ProduceSync(context.Background(), kgo.StringRecord(value)).FirstErr()
	}, err
}

func consume(bootstrap, group string) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(bootstrap), kgo.ConsumerGroup(group), kgo.ConsumeTopics("orders"))
	if err != nil {
		return err
	}
	for {
		fetches := client.PollFetches(context.Background())
		fetches.EachRecord(func(record *kgo.Record) { fmt.Println("record", record.Offset) })
		if err := fetches.Err(); err != nil {
			fmt.Println("error", err)
			time.Sleep(pause)
		}
	}
}

func read(bootstrap, topic string) error {
	client, err := kgo.NewClient(
		kgo.SeedBrokers(bootstrap), kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
	)
	if err != nil {
		return err
	}
	for {
		fetches := client.PollFetches(context.Background())
		fetches.EachRecord(func(record *kgo.Record) { fmt.Println("record", record.Offset) })
		if err := fetches.Err(); err != nil {
			return err
		}
	}
}
