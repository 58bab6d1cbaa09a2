services:
  kafka:
    extends: {file: common.yaml, service: single}
    volumes: ["./server.properties:/mnt/shared/config/server.properties:ro"]
