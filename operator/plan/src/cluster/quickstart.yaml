---
apiVersion: v1
data:
  clusterId: QUFBQUFBQUFBQUFBQUFBQUFBQUFBQQ==
  formedNodes: ""
  initialControllers: MA==
kind: Secret
metadata:
  labels:
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/managed-by: ottla-operator
    app.kubernetes.io/name: ottla
    ottla.dev/cluster: quickstart
  name: quickstart-identity
  namespace: ns
  ownerReferences:
  - apiVersion: ottla.dev/v1alpha1
    controller: true
    kind: KafkaCluster
    name: quickstart
    uid: uid-1
type: Opaque
---
apiVersion: v1
data:
  authorities.pem: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0t
  node.pem: LS0tLS1CRUdJTiBLRVktLS0tLQ==
  schema-registry.pem: LS0tLS1CRUdJTiBSRUdJU1RSWSBLRVktLS0tLQ==
kind: Secret
metadata:
  annotations:
    ottla.dev/valid-until: "2026-12-31T00:00:00Z"
  labels:
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/managed-by: ottla-operator
    app.kubernetes.io/name: ottla
    ottla.dev/cluster: quickstart
  name: quickstart-certificates
  namespace: ns
  ownerReferences:
  - apiVersion: ottla.dev/v1alpha1
    controller: true
    kind: KafkaCluster
    name: quickstart
    uid: uid-1
type: Opaque
---
apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/managed-by: ottla-operator
    app.kubernetes.io/name: ottla
    ottla.dev/cluster: quickstart
  name: quickstart
  namespace: ns
  ownerReferences:
  - apiVersion: ottla.dev/v1alpha1
    controller: true
    kind: KafkaCluster
    name: quickstart
    uid: uid-1
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/managed-by: ottla-operator
    app.kubernetes.io/name: ottla
    ottla.dev/cluster: quickstart
  name: quickstart-pods
  namespace: ns
  ownerReferences:
  - apiVersion: ottla.dev/v1alpha1
    controller: true
    kind: KafkaCluster
    name: quickstart
    uid: uid-1
spec:
  clusterIP: None
  ports:
  - name: internal
    port: 9092
    protocol: TCP
    targetPort: 9092
  - name: controller
    port: 9090
    protocol: TCP
    targetPort: 9090
  - name: replication
    port: 9091
    protocol: TCP
    targetPort: 9091
  publishNotReadyAddresses: true
  selector:
    ottla.dev/cluster: quickstart
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/managed-by: ottla-operator
    app.kubernetes.io/name: ottla
    ottla.dev/cluster: quickstart
  name: quickstart-bootstrap
  namespace: ns
  ownerReferences:
  - apiVersion: ottla.dev/v1alpha1
    controller: true
    kind: KafkaCluster
    name: quickstart
    uid: uid-1
spec:
  ports:
  - name: internal
    port: 9092
    protocol: TCP
    targetPort: 9092
  selector:
    ottla.dev/cluster: quickstart
  type: ClusterIP
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  labels:
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/managed-by: ottla-operator
    app.kubernetes.io/name: ottla
    ottla.dev/cluster: quickstart
  name: quickstart
  namespace: ns
  ownerReferences:
  - apiVersion: ottla.dev/v1alpha1
    controller: true
    kind: KafkaCluster
    name: quickstart
    uid: uid-1
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      ottla.dev/cluster: quickstart
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/managed-by: ottla-operator
    app.kubernetes.io/name: ottla
    ottla.dev/cluster: quickstart
  name: quickstart
  namespace: ns
  ownerReferences:
  - apiVersion: ottla.dev/v1alpha1
    controller: true
    kind: KafkaCluster
    name: quickstart
    uid: uid-1
spec:
  ingress:
  - ports:
    - port: 9404
      protocol: TCP
    - port: 9405
      protocol: TCP
  - from:
    - podSelector:
        matchLabels:
          ottla.dev/cluster: quickstart
    - namespaceSelector: {}
      podSelector:
        matchLabels:
          app.kubernetes.io/name: ottla-operator
    ports:
    - port: 9090
      protocol: TCP
    - port: 9091
      protocol: TCP
  - from:
    - podSelector: {}
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: ottla
      podSelector:
        matchLabels:
          app.kubernetes.io/name: ottla-operator
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: ottla
      podSelector:
        matchLabels:
          app.kubernetes.io/name: ottla-console
    - podSelector:
        matchLabels:
          ottla.dev/cluster: quickstart
    - namespaceSelector:
        matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values:
          - ns
      podSelector:
        matchLabels:
          app.kubernetes.io/name: ottla-mirror
    - namespaceSelector:
        matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values:
          - ns
      podSelector:
        matchLabels:
          app.kubernetes.io/name: ottla-connect
    ports:
    - port: 9092
      protocol: TCP
  podSelector:
    matchLabels:
      ottla.dev/cluster: quickstart
  policyTypes:
  - Ingress
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  labels:
    app.kubernetes.io/instance: quickstart
    app.kubernetes.io/managed-by: ottla-operator
    app.kubernetes.io/name: ottla
    ottla.dev/cluster: quickstart
    ottla.dev/pool: nodes
  name: quickstart-nodes
  namespace: ns
  ownerReferences:
  - apiVersion: ottla.dev/v1alpha1
    controller: true
    kind: KafkaCluster
    name: quickstart
    uid: uid-1
spec:
  ordinals:
    start: 0
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  podManagementPolicy: Parallel
  replicas: 1
  selector:
    matchLabels:
      ottla.dev/cluster: quickstart
      ottla.dev/pool: nodes
  serviceName: quickstart-pods
  template:
    metadata:
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: run
        kubectl.kubernetes.io/default-container: broker
        ottla.dev/broker: "{\"image\":\"ottla:1\",\"resources\":{\"requests\":{\"cpu\":\"100m\",\"memory\":\"128Mi\"}}}"
        ottla.dev/node-spec: "{\"version\":1,\"clusterName\":\"quickstart\",\"roles\":[\"broker\",\"controller\"],\"listeners\":[\"internal\"],\"interBrokerListener\":\"internal\",\"brokerCount\":1,\"config\":{}}"
        ottla.dev/placement: "{\"version\":3,\"clusterId\":\"AAAAAAAAAAAAAAAAAAAAAA\",\"formedNodes\":[],\"startedMs\":1767225601000,\"domain\":\"quickstart-pods.ns.svc\",\"controllerPort\":9090,\"replicationPort\":9091,\"httpPort\":9404,\"listeners\":{\"internal\":{\"port\":9092}},\"controllers\":[\"quickstart-nodes-0.quickstart-pods.ns.svc:9090\"],\"initialControllers\":[\"0@quickstart-nodes-0.quickstart-pods.ns.svc:9090:AAAAAQAAAAAAAAAAAAAAAA\"]}"
      labels:
        app.kubernetes.io/instance: quickstart
        app.kubernetes.io/managed-by: ottla-operator
        app.kubernetes.io/name: ottla
        ottla.dev/cluster: quickstart
        ottla.dev/pool: nodes
        ottla.dev/serves-clients: "true"
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  ottla.dev/cluster: quickstart
                  ottla.dev/pool: nodes
              topologyKey: kubernetes.io/hostname
            weight: 100
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  ottla.dev/cluster: quickstart
                  ottla.dev/pool: nodes
              topologyKey: topology.kubernetes.io/zone
            weight: 50
      automountServiceAccountToken: false
      containers:
      - command:
        - ottla-broker
        - /run/ottla/server.properties
        image: ottla:1
        imagePullPolicy: IfNotPresent
        lifecycle:
          preStop:
            exec:
              command:
              - ottla-agent
              - pre-stop
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /healthz
            port: 9404
          periodSeconds: 10
          timeoutSeconds: 5
        name: broker
        ports:
        - containerPort: 9092
          name: internal
          protocol: TCP
        - containerPort: 9090
          name: controller
          protocol: TCP
        - containerPort: 9091
          name: replication
          protocol: TCP
        - containerPort: 9404
          name: ottla-metrics
          protocol: TCP
        readinessProbe:
          failureThreshold: 2
          httpGet:
            path: /readyz
            port: 9405
          periodSeconds: 2
          timeoutSeconds: 2
        resources:
          requests:
            cpu: 100m
            memory: 128Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts:
        - mountPath: /var/lib/ottla
          name: data
        - mountPath: /run/ottla
          name: run
        - mountPath: /etc/ottla-certificates
          name: certificates
      enableServiceLinks: false
      initContainers:
      - command:
        - ottla-agent
        - run
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: HOST_IP
          valueFrom:
            fieldRef:
              fieldPath: status.hostIP
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        - name: OTTLA_BROKER
          valueFrom:
            fieldRef:
              fieldPath: metadata.annotations['ottla.dev/broker']
        image: ottla:1
        imagePullPolicy: IfNotPresent
        name: agent
        ports:
        - containerPort: 9405
          name: ottla-agent
          protocol: TCP
        resources:
          requests:
            cpu: 10m
            memory: 16Mi
        restartPolicy: Always
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        startupProbe:
          failureThreshold: 120
          httpGet:
            path: /startupz
            port: 9405
          periodSeconds: 1
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts:
        - mountPath: /var/lib/ottla
          name: data
        - mountPath: /run/ottla
          name: run
        - mountPath: /etc/ottla
          name: told
        - mountPath: /etc/ottla-certificates
          name: certificates
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: quickstart
      terminationGracePeriodSeconds: 60
      volumes:
      - emptyDir:
          sizeLimit: 4Mi
        name: run
      - downwardAPI:
          items:
          - fieldRef:
              fieldPath: metadata.annotations['ottla.dev/node-spec']
            path: node-spec
          - fieldRef:
              fieldPath: metadata.annotations['ottla.dev/placement']
            path: placement
        name: told
      - name: certificates
        secret:
          defaultMode: 288
          items:
          - key: node.pem
            path: node.pem
          - key: authorities.pem
            path: authorities.pem
          secretName: quickstart-certificates
  updateStrategy:
    type: OnDelete
  volumeClaimTemplates:
  - metadata:
      annotations:
        argocd.argoproj.io/compare-options: IgnoreExtraneous
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
        kustomize.toolkit.fluxcd.io/prune: disabled
        ottla.dev/cluster-id: AAAAAAAAAAAAAAAAAAAAAA
      labels:
        app.kubernetes.io/instance: quickstart
        app.kubernetes.io/managed-by: ottla-operator
        app.kubernetes.io/name: ottla
        ottla.dev/cluster: quickstart
        ottla.dev/pool: nodes
      name: data
    spec:
      accessModes:
      - ReadWriteOnce
      resources:
        requests:
          storage: 10Gi
