// The driver of franz-go; see README.md.
package main

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

var codecs = map[string]kgo.CompressionCodec{
	"none":   kgo.NoCompression(),
	"gzip":   kgo.GzipCompression(),
	"snappy": kgo.SnappyCompression(),
	"lz4":    kgo.Lz4Compression(),
	"zstd":   kgo.ZstdCompression(),
}

type franzDriver struct {
	// The connection options of every client.
	options []kgo.Opt
	admin   *kgo.Client
}

func newDriver(settings connection) (driver, error) {
	d := &franzDriver{options: []kgo.Opt{kgo.SeedBrokers(settings.bootstrapServers...)}}
	if settings.tls != nil {
		d.options = append(d.options, kgo.DialTLSConfig(settings.tls))
	}
	if settings.mechanism != "" {
		d.options = append(d.options, kgo.SASL(mechanism(settings)))
	}
	var err error
	d.admin, err = d.client()
	return d, err
}

func mechanism(settings connection) sasl.Mechanism {
	switch settings.mechanism {
	case "SCRAM-SHA-256":
		return scram.Auth{User: settings.user, Pass: settings.password}.AsSha256Mechanism()
	case "SCRAM-SHA-512":
		return scram.Auth{User: settings.user, Pass: settings.password}.AsSha512Mechanism()
	case "OAUTHBEARER":
		return oauth.Auth{Token: settings.token}.AsMechanism()
	}
	return plain.Auth{User: settings.user, Pass: settings.password}.AsMechanism()
}

func (d *franzDriver) close() {
	d.admin.Close()
}

func (d *franzDriver) client(options ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(slices.Concat(d.options, options)...)
}

func (d *franzDriver) create(ctx context.Context, topic string, partitions int32) (int, error) {
	create := kmsg.NewPtrCreateTopicsRequest()
	create.Topics = []kmsg.CreateTopicsRequestTopic{{
		Topic: topic, NumPartitions: partitions, ReplicationFactor: 1,
		Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: "retention.ms", Value: kmsg.StringPtr("-1")}},
	}}
	created, err := create.RequestWith(ctx, d.admin)
	if err != nil {
		return 0, err
	}
	if err := kerr.ErrorForCode(created.Topics[0].ErrorCode); err != nil {
		return 0, err
	}
	return d.describe(ctx, topic)
}

func (d *franzDriver) describe(ctx context.Context, topic string) (int, error) {
	describe := kmsg.NewPtrMetadataRequest()
	describe.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	// The broker's metadata may lag behind the controller's response.
	for {
		metadata, err := describe.RequestWith(ctx, d.admin)
		if err != nil {
			return 0, err
		}
		if err := kerr.ErrorForCode(metadata.Topics[0].ErrorCode); !kerr.IsRetriable(err) {
			return len(metadata.Topics[0].Partitions), err
		}
	}
}

func (d *franzDriver) produce(ctx context.Context, topic, codec string, idempotent bool, records []record) ([]int64, error) {
	options := []kgo.Opt{
		kgo.ProducerBatchCompression(codecs[codec]), kgo.RecordPartitioner(kgo.ManualPartitioner()),
	}
	if !idempotent {
		options = append(options, kgo.DisableIdempotentWrite())
	}
	producer, err := d.client(options...)
	if err != nil {
		return nil, err
	}
	defer producer.Close()
	var sent []*kgo.Record
	for _, r := range records {
		sent = append(sent, &kgo.Record{
			Topic: topic, Partition: r.partition, Timestamp: r.timestamp, Key: []byte(r.key), Value: []byte(r.value),
			Headers: []kgo.RecordHeader{{Key: r.headerKey, Value: []byte(r.headerValue)}},
		})
	}
	if err := producer.ProduceSync(ctx, sent...).FirstErr(); err != nil {
		return nil, err
	}
	var offsets []int64
	for _, r := range sent {
		offsets = append(offsets, r.Offset)
	}
	return offsets, nil
}

func (d *franzDriver) consume(ctx context.Context, topic, group string, count int) ([]record, error) {
	consumer, err := d.client(kgo.ConsumeTopics(topic), kgo.ConsumerGroup(group), kgo.DisableAutoCommit())
	if err != nil {
		return nil, err
	}
	defer consumer.Close()
	var records []record
	for len(records) < count {
		fetches := consumer.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return nil, fmt.Errorf("received %d of %d records: %w", len(records), count, err)
		}
		for _, r := range fetches.Records() {
			if len(r.Headers) != 1 {
				return nil, fmt.Errorf("the record at offset %d has %d headers, not 1", r.Offset, len(r.Headers))
			}
			records = append(records, record{
				partition: r.Partition, offset: r.Offset, timestamp: r.Timestamp, key: string(r.Key),
				value: string(r.Value), headerKey: r.Headers[0].Key, headerValue: string(r.Headers[0].Value),
			})
		}
	}
	return records, consumer.CommitUncommittedOffsets(ctx)
}

func (d *franzDriver) committed(ctx context.Context, topic, group string, partition int32) (int64, error) {
	request := kmsg.NewPtrOffsetFetchRequest()
	request.Group = group
	request.Topics = []kmsg.OffsetFetchRequestTopic{{Topic: topic, Partitions: []int32{partition}}}
	response, err := request.RequestWith(ctx, d.admin)
	if err != nil {
		return 0, err
	}
	if err := kerr.ErrorForCode(response.ErrorCode); err != nil {
		return 0, err
	}
	result := response.Topics[0].Partitions[0]
	return result.Offset, kerr.ErrorForCode(result.ErrorCode)
}

func (d *franzDriver) offset(ctx context.Context, topic string, partition int32, timestamp int64) (int64, error) {
	lookup := kmsg.NewListOffsetsRequestTopicPartition()
	lookup.Partition, lookup.Timestamp = partition, timestamp
	request := kmsg.NewPtrListOffsetsRequest()
	request.Topics = []kmsg.ListOffsetsRequestTopic{
		{Topic: topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{lookup}},
	}
	response, err := request.RequestWith(ctx, d.admin)
	if err != nil {
		return 0, err
	}
	result := response.Topics[0].Partitions[0]
	return result.Offset, kerr.ErrorForCode(result.ErrorCode)
}
