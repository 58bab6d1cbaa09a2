// Sends records with franz-go and reads them back in a group, on the record format of e2e/src/harness/scenarios/clients.rs.
//
// Usage: round_trip BOOTSTRAP TOPIC COUNT
package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	count, err := strconv.Atoi(os.Args[3])
	if err == nil {
		err = roundTrip(os.Args[1], os.Args[2], count)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func roundTrip(bootstrap, topic string, count int) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	codecs := []kgo.CompressionCodec{
		kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression(),
	}
	for part, codec := range codecs {
		if err := send(ctx, bootstrap, topic, codec, count*part/len(codecs), count*(part+1)/len(codecs)); err != nil {
			return fmt.Errorf("send: %w", err)
		}
	}
	client, err := kgo.NewClient(
		kgo.SeedBrokers(bootstrap),
		kgo.ConsumeTopics(topic),
		kgo.ConsumerGroup("franz-go"),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
	)
	if err != nil {
		return err
	}
	defer client.Close()
	seen := make(map[int]bool, count)
	for len(seen) < count {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("%d of %d records came back: %w", len(seen), count, err)
		}
		for _, record := range fetches.Records() {
			number, err := check(record)
			if err != nil {
				return err
			}
			if seen[number] || number >= count {
				return fmt.Errorf("record %d came twice or was never sent", number)
			}
			seen[number] = true
		}
	}
	return nil
}

func send(ctx context.Context, bootstrap, topic string, codec kgo.CompressionCodec, from, to int) error {
	client, err := kgo.NewClient(
		kgo.SeedBrokers(bootstrap), kgo.DefaultProduceTopic(topic), kgo.ProducerBatchCompression(codec),
	)
	if err != nil {
		return err
	}
	defer client.Close()
	records := make([]*kgo.Record, 0, to-from)
	for n := from; n < to; n++ {
		records = append(records, &kgo.Record{
			Key:     fmt.Appendf(nil, "key-%d", n),
			Value:   fmt.Appendf(nil, "value-%d", n),
			Headers: []kgo.RecordHeader{{Key: "number", Value: fmt.Appendf(nil, "%d", n)}},
		})
	}
	return client.ProduceSync(ctx, records...).FirstErr()
}

func check(record *kgo.Record) (int, error) {
	if len(record.Headers) == 1 && record.Headers[0].Key == "number" {
		text := string(record.Headers[0].Value)
		number, err := strconv.Atoi(text)
		if err == nil && string(record.Key) == "key-"+text && string(record.Value) == "value-"+text {
			return number, nil
		}
	}
	return 0, fmt.Errorf("a record came back as %s %s %v", record.Key, record.Value, record.Headers)
}
