// The client side of SCRAM (RFC 5802), which sarama leaves to its users.
package main

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"encoding/base64"
	"fmt"
	"hash"
	"regexp"
)

var serverFirst = regexp.MustCompile(`^r=([^,]+),s=([^,]+),i=([0-9]+)`)

type scramClient struct {
	mechanism, password string
	// The first message without its GS2 header, and the last message that the server must send.
	clientFirst, serverFinal string
	steps                    int
}

func (c *scramClient) Begin(user, password, _ string) error {
	c.password, c.clientFirst = password, "n="+user+",r="+rand.Text()
	return nil
}

func (c *scramClient) Done() bool {
	return c.steps == 3
}

func (c *scramClient) Step(challenge string) (string, error) {
	c.steps++
	switch {
	case c.steps == 1:
		return "n,," + c.clientFirst, nil
	case c.steps == 2:
		return c.prove(challenge)
	case challenge != c.serverFinal:
		return "", fmt.Errorf("the server's signature is %q, not %q", challenge, c.serverFinal)
	}
	return "", nil
}

func (c *scramClient) prove(challenge string) (string, error) {
	fields := serverFirst.FindStringSubmatch(challenge)
	if fields == nil {
		return "", fmt.Errorf("invalid first message of the server: %q", challenge)
	}
	salt, err := base64.StdEncoding.DecodeString(fields[2])
	if err != nil {
		return "", err
	}
	newHash := map[string]func() hash.Hash{"SCRAM-SHA-256": sha256.New, "SCRAM-SHA-512": sha512.New}[c.mechanism]
	sign := func(key []byte, text string) []byte {
		mac := hmac.New(newHash, key)
		mac.Write([]byte(text))
		return mac.Sum(nil)
	}
	salted, err := pbkdf2.Key(newHash, c.password, salt, int(number(fields[3])), newHash().Size())
	if err != nil {
		return "", err
	}
	final := "c=biws,r=" + fields[1]
	transcript := c.clientFirst + "," + challenge + "," + final
	c.serverFinal = "v=" + base64.StdEncoding.EncodeToString(sign(sign(salted, "Server Key"), transcript))
	proof, storedKey := sign(salted, "Client Key"), newHash()
	storedKey.Write(proof)
	subtle.XORBytes(proof, proof, sign(storedKey.Sum(nil), transcript))
	return final + ",p=" + base64.StdEncoding.EncodeToString(proof), nil
}
