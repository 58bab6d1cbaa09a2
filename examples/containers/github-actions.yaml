# A broker as a service of a GitHub Actions job. Push the image to your registry, and copy this to .github/workflows/.
name: Test
on: push
jobs:
  test:
    runs-on: ubuntu-24.04
    services:
      kafka:
        image: registry.example.com/ottla-kafka:0.6.0
        ports: ["9092:9092"]
        options: >-
          --health-cmd "kafka-broker-api-versions.sh --bootstrap-server localhost:9092"
          --health-interval 2s --health-retries 15
    steps:
    - uses: actions/checkout@v5
    - run: mvn --batch-mode test
      env:
        BOOTSTRAP_SERVERS: localhost:9092
