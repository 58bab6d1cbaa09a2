// Command main uses the registry at its argument with franz-go's sr client, and fails at the first wrong result.
package main

import (
	"context"
	"errors"
	"log"
	"os"
	"reflect"

	"github.com/twmb/franz-go/pkg/sr"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return value
}

func equal(what string, found, expected any) {
	if !reflect.DeepEqual(found, expected) {
		log.Fatalf("%s: %v instead of %v", what, found, expected)
	}
}

func code(err error) int {
	var response *sr.ResponseError
	if !errors.As(err, &response) {
		log.Panicf("no error response: %v", err)
	}
	return response.ErrorCode
}

func main() {
	client := must(sr.NewClient(sr.URLs(os.Args[1])))
	ctx := context.Background()
	equal("types", len(must(client.SupportedTypes(ctx))), 3)
	for subject, schema := range map[string]sr.Schema{
		"go-avro":  {Schema: `{"type":"enum","name":"E","symbols":["A"]}`},
		"go-json":  {Schema: `{"type":"string","maxLength":3}`, Type: sr.TypeJSON},
		"go-proto": {Schema: `syntax = "proto3"; message G { int32 a = 1; }`, Type: sr.TypeProtobuf},
	} {
		created := must(client.CreateSchema(ctx, subject, schema))
		equal("lookup", must(client.LookupSchema(ctx, subject, schema)).ID, created.ID)
		equal("type", must(client.SchemaByID(ctx, created.ID)).Type, schema.Type)
		equal("latest", must(client.SchemaByVersion(ctx, subject, -1)).Version, 1)
		equal("usages", len(must(client.SchemaUsagesByID(ctx, created.ID))), 1)
		equal("compatible", must(client.CheckCompatibility(ctx, subject, -1, schema)).Is, true)
	}
	references(ctx, client)
	settings(ctx, client)
}

func references(ctx context.Context, client *sr.Client) {
	reference := sr.SchemaReference{Name: "E", Subject: "go-avro", Version: 1}
	union := sr.Schema{Schema: `["null","E"]`, References: []sr.SchemaReference{reference}}
	must(client.CreateSchema(ctx, "go-union", union))
	equal("referrers", must(client.SchemaReferences(ctx, "go-avro", 1))[0].Subject, "go-union")
	equal("referenced", code(client.DeleteSchema(ctx, "go-avro", 1, sr.SoftDelete)), 42206)
	equal("soft", must(client.DeleteSubject(ctx, "go-union", sr.SoftDelete)), []int{1})
	equal("deleted", len(must(client.Schemas(sr.WithParams(ctx, sr.ShowDeleted), "go-union"))), 1)
	equal("hard", must(client.DeleteSubject(ctx, "go-union", sr.HardDelete)), []int{1})
	_, err := client.Schemas(sr.WithParams(ctx, sr.ShowDeleted), "go-union")
	equal("gone", code(err), 40401)
}

func settings(ctx context.Context, client *sr.Client) {
	full := sr.SetCompatibility{Level: sr.CompatFullTransitive}
	equal("set level", client.SetCompatibility(ctx, full, "go-avro")[0].Level, full.Level)
	equal("level", client.Compatibility(ctx, "go-avro")[0].Level, full.Level)
	result := must(client.CheckCompatibility(sr.WithParams(ctx, sr.Verbose), "go-avro", -2, sr.Schema{Schema: `"int"`}))
	equal("reasons", !result.Is && len(result.Messages) > 0, true)
	equal("reset level", client.ResetCompatibility(ctx, "go-avro")[0].Err, nil)
	equal("set mode", client.SetMode(ctx, sr.ModeImport, "go-import")[0].Mode, sr.ModeImport)
	imported := must(client.CreateSchemaWithIDAndVersion(ctx, "go-import", sr.Schema{Schema: `{"type":"fixed","name":"I","size":1}`}, 9000, 4))
	equal("imported", []int{imported.ID, imported.Version}, []int{9000, 4})
	equal("reset mode", client.ResetMode(ctx, "go-import")[0].Err, nil)
}
