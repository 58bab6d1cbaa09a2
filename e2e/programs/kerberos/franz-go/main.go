// Logs in with franz-go's Kerberos package, writes one record and prints what it reads back.
//
// Arguments: BOOTSTRAP KEYTAB NAME@REALM TOPIC VALUE. KRB5_CONFIG names the krb5.conf.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/kerberos"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	bootstrap, keys, topic, value := os.Args[1], must(keytab.Load(os.Args[2])), os.Args[4], os.Args[5]
	name, realm, _ := strings.Cut(os.Args[3], "@")
	login := client.NewWithKeytab(name, realm, keys, must(config.Load(os.Getenv("KRB5_CONFIG"))))
	mechanism := kerberos.Auth{Client: login, Service: "kafka", PersistAfterAuth: true}.AsMechanism()
	kafka := must(kgo.NewClient(kgo.SeedBrokers(bootstrap), kgo.SASL(mechanism), kgo.ConsumeTopics(topic)))
	defer kafka.Close()

	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	must(kafka.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte(value)}).First())
	fetches := kafka.PollRecords(ctx, 1)
	fmt.Println(string(must(fetches.Records(), fetches.Err())[0].Value))
}
