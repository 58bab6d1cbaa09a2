// The command loop of the Go drivers; see README.md. It is built with connection.go and one file that defines newDriver.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

const commandTimeout = 2 * time.Minute

type record struct {
	partition              int32
	timestamp              time.Time
	key, value             string
	headerKey, headerValue string
	offset                 int64
}

// driver is one client library. Its methods are the commands of README.md.
type driver interface {
	create(ctx context.Context, topic string, partitions int32) (int, error)
	describe(ctx context.Context, topic string) (int, error)
	produce(ctx context.Context, topic, codec string, idempotent bool, records []record) ([]int64, error)
	consume(ctx context.Context, topic, group string, count int) ([]record, error)
	committed(ctx context.Context, topic, group string, partition int32) (int64, error)
	offset(ctx context.Context, topic string, partition int32, timestamp int64) (int64, error)
	close()
}

func main() {
	if err := serve(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// session connects at the first command that needs it, so that describe can report a refused login.
type session struct {
	settings connection
	client   driver
}

func serve() error {
	var s session
	if err := s.configure(os.Args[1:]); err != nil {
		return err
	}
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		command, arguments, _ := strings.Cut(lines.Text(), " ")
		result, err := s.run(command, arguments)
		if err != nil && command == "describe" {
			result = "error: " + strings.ReplaceAll(err.Error(), "\n", " ")
		} else if err != nil {
			return fmt.Errorf("%s %.80s failed: %w", command, arguments, err)
		}
		fmt.Println(result)
	}
	return lines.Err()
}

func (s *session) configure(settings []string) (err error) {
	if s.client != nil {
		s.client.close()
		s.client = nil
	}
	s.settings, err = parseConnection(settings)
	return err
}

func (s *session) run(command, arguments string) (any, error) {
	if command == "connect" {
		text, err := os.ReadFile(arguments)
		if err != nil {
			return nil, err
		}
		return "ok", s.configure(strings.Split(strings.TrimSpace(string(text)), "\n"))
	}
	if s.client == nil {
		client, err := newDriver(s.settings)
		if err != nil {
			return nil, fmt.Errorf("failed to connect to %v: %w", s.settings.bootstrapServers, err)
		}
		s.client = client
	}
	fields := strings.Fields(arguments)
	return execute(s.client, command, fields[0], fields[1:])
}

func execute(client driver, command, topic string, arguments []string) (any, error) {
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	switch command {
	case "create":
		return client.create(ctx, topic, int32(number(arguments[0])))
	case "describe":
		return client.describe(ctx, topic)
	case "produce":
		var records []record
		for _, text := range arguments[2:] {
			records = append(records, parseRecord(text))
		}
		offsets, err := client.produce(ctx, topic, arguments[0], arguments[1] == "idempotent", records)
		return join(offsets), err
	case "consume":
		records, err := client.consume(ctx, topic, arguments[0], int(number(arguments[1])))
		return join(records), err
	case "committed":
		return client.committed(ctx, topic, arguments[0], int32(number(arguments[1])))
	case "offset":
		return client.offset(ctx, topic, int32(number(arguments[0])), number(arguments[1]))
	}
	return nil, fmt.Errorf("unknown command; see README.md")
}

func parseRecord(text string) record {
	fields := strings.Split(text, ",")
	return record{
		partition: int32(number(fields[0])), timestamp: time.UnixMilli(number(fields[1])),
		key: fields[2], value: fields[3], headerKey: fields[4], headerValue: fields[5],
	}
}

func (r record) String() string {
	return fmt.Sprintf("%d,%d,%s,%s,%s,%s@%d",
		r.partition, r.timestamp.UnixMilli(), r.key, r.value, r.headerKey, r.headerValue, r.offset)
}

// number panics on other text, which only a bug in the scenario can cause.
func number(text string) int64 {
	value, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		panic(err)
	}
	return value
}

func join[T any](values []T) string {
	texts := make([]string, len(values))
	for i, value := range values {
		texts[i] = fmt.Sprint(value)
	}
	return strings.Join(texts, " ")
}
