# Writes a CA, a broker's key store and a client's key into the current directory, in every encoding that the suites read.
set -eu
password=client-secret
new_key="-newkey rsa:2048 -nodes -days 7"
signed="-CA ca.pem -CAkey ca.key -addext basicConstraints=CA:false"

openssl req -x509 $new_key -subj /CN=ca -keyout ca.key -out ca.pem -addext keyUsage=keyCertSign
openssl req -x509 $new_key $signed -subj /CN=broker -keyout broker.key -out broker.crt \
    -addext subjectAltName=DNS:localhost,IP:127.0.0.1,IP:10.0.0.1,IP:10.0.0.2,IP:10.0.0.3
cat broker.key broker.crt > broker.pem

openssl req -x509 $new_key $signed -subj /CN=client -keyout client.key -out client.pem
openssl pkcs8 -topk8 -in client.key -passout pass:$password -out client-encrypted.key
openssl pkcs12 -export -inkey client.key -in client.pem -certfile ca.pem -passout pass:$password -out client.p12
openssl pkey -in client.key -outform der -out client-key.der
openssl x509 -in client.pem -outform der -out client.der
openssl x509 -in ca.pem -outform der -out ca.der
# kafka-python's name for the CA.
cp ca.pem ca-cert
