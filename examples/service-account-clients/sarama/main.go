// Produces each line of standard input as the pod's ServiceAccount, and prints its offset.
//
// The arguments are the directory of the user's Secret, the token file and the topic.
package main

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strings"

	"github.com/IBM/sarama"
)

type tokenFile string

func (path tokenFile) Token() (*sarama.AccessToken, error) {
	token, err := os.ReadFile(string(path))
	return &sarama.AccessToken{Token: string(token)}, err
}

func main() {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(readSecret("ca.crt"))

	config := sarama.NewConfig()
	config.Net.TLS.Enable = true
	config.Net.TLS.Config = &tls.Config{RootCAs: roots}
	config.Net.SASL.Enable = true
	config.Net.SASL.Mechanism = sarama.SASLTypeOAuth
	config.Net.SASL.TokenProvider = tokenFile(os.Args[2])
	config.Producer.Return.Successes = true
	// From this version on, sarama logs in again before its token expires.
	config.Version = sarama.V2_2_0_0

	producer, err := sarama.NewSyncProducer(strings.Split(string(readSecret("bootstrap.servers")), ","), config)
	check(err)
	defer producer.Close()

	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		message := &sarama.ProducerMessage{Topic: os.Args[3], Value: sarama.StringEncoder(lines.Text())}
		_, offset, err := producer.SendMessage(message)
		check(err)
		fmt.Println(offset)
	}
	check(lines.Err())
}

func readSecret(key string) []byte {
	value, err := os.ReadFile(filepath.Join(os.Args[1], key))
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
