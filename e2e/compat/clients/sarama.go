// The driver of sarama, for every release that sarama-*/go.mod pins; see README.md.
package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/IBM/sarama"
)

const retries = 100

var codecs = map[string]sarama.CompressionCodec{
	"none":   sarama.CompressionNone,
	"gzip":   sarama.CompressionGZIP,
	"snappy": sarama.CompressionSnappy,
	"lz4":    sarama.CompressionLZ4,
	"zstd":   sarama.CompressionZSTD,
}

type saramaDriver struct {
	settings connection
	client   sarama.Client
	admin    sarama.ClusterAdmin
}

func newDriver(settings connection) (driver, error) {
	d := &saramaDriver{settings: settings}
	config := d.config()
	// A refused login is not retried.
	config.Metadata.Retry.Max = 0
	var err error
	if d.client, err = sarama.NewClient(settings.bootstrapServers, config); err != nil {
		return nil, err
	}
	config.Metadata.Retry.Max = retries
	d.admin, err = sarama.NewClusterAdminFromClient(d.client)
	return d, err
}

// config returns what every client starts from, including its connection settings.
func (d *saramaDriver) config() *sarama.Config {
	config := sarama.NewConfig()
	config.Version = sarama.MaxVersion
	config.Metadata.AllowAutoTopicCreation = false
	config.Metadata.Retry.Max = retries
	config.Net.TLS.Enable, config.Net.TLS.Config = d.settings.tls != nil, d.settings.tls
	login := &config.Net.SASL
	login.Enable, login.Mechanism = d.settings.mechanism != "", sarama.SASLMechanism(d.settings.mechanism)
	login.User, login.Password = d.settings.user, d.settings.password
	login.TokenProvider = staticToken(d.settings.token)
	login.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &scramClient{mechanism: d.settings.mechanism} }
	return config
}

type staticToken string

func (t staticToken) Token() (*sarama.AccessToken, error) {
	return &sarama.AccessToken{Token: string(t)}, nil
}

func (d *saramaDriver) close() {
	d.admin.Close()
}

func (d *saramaDriver) create(ctx context.Context, topic string, partitions int32) (int, error) {
	unlimited := "-1"
	detail := sarama.TopicDetail{
		NumPartitions: partitions, ReplicationFactor: 1, ConfigEntries: map[string]*string{"retention.ms": &unlimited},
	}
	if err := d.admin.CreateTopic(topic, &detail, false); err != nil {
		return 0, err
	}
	return d.describe(ctx, topic)
}

func (d *saramaDriver) describe(_ context.Context, topic string) (int, error) {
	ids, err := d.client.Partitions(topic)
	return len(ids), err
}

func (d *saramaDriver) produce(_ context.Context, topic, codec string, idempotent bool, records []record) ([]int64, error) {
	config := d.config()
	config.Net.MaxOpenRequests = 1
	config.Producer.Compression = codecs[codec]
	config.Producer.Idempotent = idempotent
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Return.Successes = true
	config.Producer.Retry.Max = retries
	// Batches of several records, instead of one request for each.
	config.Producer.Flush.Messages = len(records)
	config.Producer.Flush.Frequency = 100 * time.Millisecond
	producer, err := sarama.NewSyncProducer(d.settings.bootstrapServers, config)
	if err != nil {
		return nil, err
	}
	defer producer.Close()
	var sent []*sarama.ProducerMessage
	for _, r := range records {
		sent = append(sent, &sarama.ProducerMessage{
			Topic: topic, Partition: r.partition, Timestamp: r.timestamp,
			Key: sarama.StringEncoder(r.key), Value: sarama.StringEncoder(r.value),
			Headers: []sarama.RecordHeader{{Key: []byte(r.headerKey), Value: []byte(r.headerValue)}},
		})
	}
	if err := producer.SendMessages(sent); err != nil {
		var failures sarama.ProducerErrors
		if errors.As(err, &failures) {
			return nil, failures[0]
		}
		return nil, err
	}
	var offsets []int64
	for _, message := range sent {
		offsets = append(offsets, message.Offset)
	}
	return offsets, nil
}

func (d *saramaDriver) consume(ctx context.Context, topic, group string, count int) ([]record, error) {
	config := d.config()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Offsets.AutoCommit.Enable = false
	// Without it sarama 1.38 sends OffsetCommit v1, which Apache Kafka 4 has removed.
	config.Consumer.Offsets.Retention = 24 * time.Hour
	config.Consumer.Group.Rebalance.Retry.Max = retries
	config.Consumer.Group.Rebalance.Retry.Backoff = 250 * time.Millisecond
	config.Consumer.Return.Errors = true
	consumer, err := sarama.NewConsumerGroup(d.settings.bootstrapServers, group, config)
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	go func() {
		for err := range consumer.Errors() {
			stop(err)
		}
	}()
	handler := &collector{count: count, stop: stop}
	for ctx.Err() == nil {
		if err := consumer.Consume(ctx, []string{topic}, handler); err != nil {
			stop(err)
		}
	}
	if cause := context.Cause(ctx); cause != errComplete {
		return nil, fmt.Errorf("received %d of %d records: %w", len(handler.records), count, cause)
	}
	return handler.records, consumer.Close()
}

var errComplete = errors.New("all records were received")

// collector gathers the records of all claims. When it has count of them, it commits and stops with errComplete.
type collector struct {
	count   int
	stop    context.CancelCauseFunc
	mutex   sync.Mutex
	records []record
}

func (*collector) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (*collector) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (c *collector) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for m := range claim.Messages() {
		if len(m.Headers) != 1 {
			return fmt.Errorf("the record at offset %d has %d headers, not 1", m.Offset, len(m.Headers))
		}
		session.MarkMessage(m, "")
		c.mutex.Lock()
		c.records = append(c.records, record{
			partition: m.Partition, offset: m.Offset, timestamp: m.Timestamp, key: string(m.Key),
			value: string(m.Value), headerKey: string(m.Headers[0].Key), headerValue: string(m.Headers[0].Value),
		})
		if len(c.records) == c.count {
			session.Commit()
			c.stop(errComplete)
		}
		c.mutex.Unlock()
	}
	return nil
}

func (d *saramaDriver) committed(_ context.Context, topic, group string, partition int32) (int64, error) {
	response, err := d.admin.ListConsumerGroupOffsets(group, map[string][]int32{topic: {partition}})
	if err != nil {
		return 0, err
	}
	block := response.GetBlock(topic, partition)
	if block == nil {
		return 0, fmt.Errorf("the response lacks partition %d: %w", partition, response.Err)
	}
	if block.Err != sarama.ErrNoError {
		return 0, block.Err
	}
	return block.Offset, nil
}

func (d *saramaDriver) offset(_ context.Context, topic string, partition int32, timestamp int64) (int64, error) {
	return d.client.GetOffset(topic, partition, timestamp)
}
