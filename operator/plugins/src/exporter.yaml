# The JMX exporter's rules for a Connect worker. The first one that matches applies, and '-' in a name becomes '_'.
# Rates are left to Prometheus, and nothing is exported for each partition.
lowercaseOutputName: true
includeObjectNames:
- kafka.connect:type=connect-worker-metrics
- kafka.connect:type=connect-worker-rebalance-metrics
- kafka.connect:type=*task*-metrics,*
- kafka.consumer:type=consumer-fetch-manager-metrics,client-id=*
rules:
- pattern: 'kafka.connect<type=task-error-metrics, connector="?(.+?)"?, task=(\d+)><>(?:total-|(?=deadletterqueue))([a-z-]+):'
  name: kafka_connect_task_error_$3_total
  labels: {connector: $1, task: $2}
  type: COUNTER
- pattern: 'kafka.connect<type=([a-z-]+)-metrics, connector="?(.+?)"?, task=(\d+)><>([a-z-]+-total):'
  name: kafka_connect_$1_$4
  labels: {connector: $2, task: $3}
  type: COUNTER
- pattern: 'kafka.connect<type=([a-z-]+)-metrics, connector="?(.+?)"?, task=(\d+)><>([a-z-]+-(?:count|ms|avg|max|ratio|percentage)):'
  name: kafka_connect_$1_$4
  labels: {connector: $2, task: $3}
  type: GAUGE
- pattern: 'kafka.consumer<type=consumer-fetch-manager-metrics, client-id="?connector-consumer-(.+)-(\d+)"?><>records-lag-max:'
  name: kafka_connect_sink_task_records_lag_max
  labels: {connector: $1, task: $2}
  type: GAUGE
- pattern: 'kafka.connect<type=connect-([a-z-]+)-metrics><>([a-z-]+-total):'
  name: kafka_connect_$1_$2
  type: COUNTER
- pattern: 'kafka.connect<type=connect-([a-z-]+)-metrics><>([a-z-]+-(?:count|ms)|rebalancing):'
  name: kafka_connect_$1_$2
  type: GAUGE
