// The application of sarama; see README.md.
package main

import (
	"context"
	"fmt"
	"time"

	"github.com/IBM/sarama"
)

// newConfig departs from the defaults only where sarama 1.38 must, to work with Kafka 4.
func newConfig() *sarama.Config {
	config := sarama.NewConfig()
	if !config.Version.IsAtLeast(sarama.V2_1_0_0) {
		config.Version = sarama.V2_1_0_0
		config.Consumer.Offsets.Retention = time.Hour
	}
	return config
}

func newProducer(bootstrap, topic string) (func(string) error, error) {
	config := newConfig()
	config.Producer.Return.Successes = true
	producer, err := sarama.NewSyncProducer([]string{bootstrap}, config)
	return func(value string) error {
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder(value)})
		return err
	}, err
}

func consume(bootstrap, group string) error {
	consumer, err := sarama.NewConsumerGroup([]string{bootstrap}, group, newConfig())
	if err != nil {
		return err
	}
	for {
		if err := consumer.Consume(context.Background(), []string{"orders"}, printer{}); err != nil {
			fmt.Println("error", err)
			time.Sleep(pause)
		}
	}
}

func read(bootstrap, topic string) error {
	config := newConfig()
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	config.Consumer.Return.Errors = true
	consumer, err := sarama.NewConsumer([]string{bootstrap}, config)
	if err != nil {
		return err
	}
	partition, err := consumer.ConsumePartition(topic, 0, sarama.OffsetOldest)
	if err != nil {
		return err
	}
	for {
		select {
		case message := <-partition.Messages():
			fmt.Println("record", message.Offset)
		case err := <-partition.Errors():
			return err
		}
	}
}

type printer struct{}

func (printer) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (printer) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (printer) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		fmt.Println("record", message.Offset)
		session.MarkMessage(message, "")
	}
	return nil
}
