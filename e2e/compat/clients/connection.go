// Translates the Java client's connection settings for the Go drivers; see README.md.
package main

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"regexp"
	"strings"
)

// connection holds the settings that every client of a driver connects with.
type connection struct {
	bootstrapServers []string
	// Nil without TLS.
	tls *tls.Config
	// Empty without SASL.
	mechanism             string
	user, password, token string
}

var jaasLogin = regexp.MustCompile(`username="(.*)" password="(.*)"`)

func parseConnection(arguments []string) (connection, error) {
	var settings connection
	tlsConfig := &tls.Config{RootCAs: x509.NewCertPool()}
	for _, argument := range arguments {
		var err error
		var content []byte
		key, value, _ := strings.Cut(argument, "=")
		switch key {
		case "bootstrap.servers":
			settings.bootstrapServers = strings.Split(value, ",")
		case "security.protocol":
			if strings.HasSuffix(value, "SSL") {
				settings.tls = tlsConfig
			}
		case "ssl.truststore.location":
			content, err = os.ReadFile(value)
			tlsConfig.RootCAs.AppendCertsFromPEM(content)
		case "ssl.keystore.location":
			tlsConfig.Certificates = make([]tls.Certificate, 1)
			tlsConfig.Certificates[0], err = tls.LoadX509KeyPair(value, value)
		case "sasl.mechanism":
			settings.mechanism = value
		case "sasl.jaas.config":
			if login := jaasLogin.FindStringSubmatch(value); login != nil {
				settings.user, settings.password = login[1], login[2]
			}
		case "sasl.oauthbearer.token.endpoint.url":
			content, err = os.ReadFile(strings.TrimPrefix(value, "file:"))
			settings.token = string(content)
		case "ssl.truststore.type", "ssl.keystore.type", "sasl.login.callback.handler.class":
			// Only Java needs them.
		default:
			err = fmt.Errorf("unknown key; add it to parseConnection")
		}
		if err != nil {
			return settings, fmt.Errorf("connection setting %s: %w", key, err)
		}
	}
	if len(settings.bootstrapServers) == 0 {
		return settings, fmt.Errorf("no broker address; pass bootstrap.servers=HOST:PORT")
	}
	return settings, nil
}
