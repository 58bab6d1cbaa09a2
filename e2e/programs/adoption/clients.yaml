# Two applications that know only Strimzi's Service and Secrets. Their output outlives their pods.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: checkout}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 100Mi}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: checkout}
spec:
  selector: {matchLabels: {app: checkout}}
  template:
    metadata: {labels: {app: checkout}}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 1001, fsGroup: 1001, seccompProfile: {type: RuntimeDefault}}
      containers:
      - name: client
        image: docker.io/ottla.local/kafka:1
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
        command: [sh, /scripts/client.sh, checkout]
        volumeMounts:
        - {name: scripts, mountPath: /scripts}
        - {name: ca, mountPath: /ca}
        - {name: user, mountPath: /user}
        - {name: output, mountPath: /output}
      volumes:
      - {name: scripts, configMap: {name: scripts}}
      - {name: ca, secret: {secretName: shop-cluster-ca-cert}}
      - {name: user, secret: {secretName: checkout}}
      - {name: output, persistentVolumeClaim: {claimName: checkout}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: billing}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 100Mi}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: billing}
spec:
  selector: {matchLabels: {app: billing}}
  template:
    metadata: {labels: {app: billing}}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 1001, fsGroup: 1001, seccompProfile: {type: RuntimeDefault}}
      containers:
      - name: client
        image: docker.io/ottla.local/kafka:1
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
        command: [sh, /scripts/client.sh, billing]
        volumeMounts:
        - {name: scripts, mountPath: /scripts}
        - {name: ca, mountPath: /ca}
        - {name: user, mountPath: /user}
        - {name: output, mountPath: /output}
      volumes:
      - {name: scripts, configMap: {name: scripts}}
      - {name: ca, secret: {secretName: shop-cluster-ca-cert}}
      - {name: user, secret: {secretName: billing}}
      - {name: output, persistentVolumeClaim: {claimName: billing}}
