// Package pin keeps sarama in go.mod when `go mod tidy` runs here. The driver is ../sarama.go.
package pin

import _ "github.com/IBM/sarama"
