# An application with the shortest token that Kubernetes allows. The stage replaces IMAGE.
apiVersion: v1
kind: Pod
metadata: {name: web, namespace: store}
spec:
  serviceAccountName: web
  restartPolicy: Never
  containers:
  - name: web
    image: IMAGE
    command: [ottla, consume, store.orders, --from-beginning]
    env:
    - {name: OTTLA_COMMAND_CONFIG, value: /etc/kafka/client.properties}
    volumeMounts:
    - {name: kafka, mountPath: /etc/kafka}
    - {name: kafka-token, mountPath: /var/run/secrets/kafka}
  volumes:
  - {name: kafka, secret: {secretName: web}}
  - name: kafka-token
    projected:
      sources:
      - serviceAccountToken: {path: token, audience: ottla.dev/kafka/main, expirationSeconds: 600}
