# Every stage with --full, the optimised packages, and the security advisories of dependencies.
name: Nightly
on:
  schedule:
  - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:
permissions:
  contents: read

jobs:
  stages:
    strategy:
      fail-fast: false
      matrix:
        # A test in e2e/src/stages/workflows.rs checks that each line fits into the time limit of a job.
        stages:
        - fmt layering licences docs site clippy test
        - build node cli up diagnostics balancing quickstart
        - sim
        - sim-mutations
        - sim-links
        - interleavings
        - histories
        - fuzz hostile
        - agent released-data registry console bench-smoke
        - dist wheel install containers-lint containers
        - macos arm demo
        - codec-oracle storage-oracle answers-oracle acl-oracle scripts tools-oracle share-groups
        - clients compat-kafka-python compat-librdkafka compat-franz-go compat-kafka-tools migration mixed-coordinators
        - compat-kafka-tests
        - audit topic-policies security kerberos kerberos-migration active-directory service-accounts
        - zones-kubernetes compat-transport
        - aws-iam keycloak service-accounts-lint secure kerberos-kubernetes service-accounts-kubernetes
        - failover slow-disks wan cluster full-disks memory-limits
        - mirror mirror-drill own-logs mirror-peers mirror-kubernetes tiered tiered-kubernetes
        - backup backup-kubernetes restores
        - upgrades all-features
        - endurance
        - streams connect connectors connect-move connect-kubernetes
        - pipeline-lint pipeline pipeline-kubernetes health-checks alerts monitoring
        - crds reconciler topics users group-configs external-clusters kubernetes
        - rolling-restart operator operator-kills registry-kubernetes console-kubernetes diagnostics-kubernetes
        - beside-strimzi pods listeners shared-rules platforms
        - gitops gitops-lint pull-requests client-moves incidents
        - flux reverts cert-manager newest-kubernetes
        - operations manual manual-local adoption-lint adoption
    uses: ./.github/workflows/verify.yaml
    with:
      arguments: --full ${{ matrix.stages }}

  packages:
    uses: ./.github/workflows/verify.yaml
    with:
      arguments: --release dist

  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    env:
      RUSTUP_TOOLCHAIN: 1.100.1
    steps:
    - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
      with: {persist-credentials: false}
    - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
    - run: cargo install --locked cargo-deny --version 0.19.0
    - run: cargo deny --locked check advisories
