// Produces each line of standard input as the pod's ServiceAccount, and prints its offset.
//
// The arguments are the directory of the user's Secret, the token file and the topic.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
)

func main() {
	tokenFile := os.Args[2]
	login := oauth.Oauth(func(context.Context) (oauth.Auth, error) {
		token, err := os.ReadFile(tokenFile)
		return oauth.Auth{Token: string(token)}, err
	})

	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(readSecret("ca.crt"))

	client, err := kgo.NewClient(
		kgo.SeedBrokers(strings.Split(string(readSecret("bootstrap.servers")), ",")...),
		kgo.DialTLSConfig(&tls.Config{RootCAs: roots}),
		kgo.SASL(login),
		kgo.DefaultProduceTopic(os.Args[3]),
		kgo.RecordDeliveryTimeout(2*time.Minute),
	)
	check(err)
	defer client.Close()

	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		record, err := client.ProduceSync(context.Background(), kgo.StringRecord(lines.Text())).First()
		check(err)
		fmt.Println(record.Offset)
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
