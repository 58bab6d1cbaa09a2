# Every stage outside the gate, the optimised packages, and the security advisories of dependencies.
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
        arguments:
        - sim-mutations sim-links fuzz interleavings
        - bench-smoke
        - install containers macos
        - arm demo
        - tools-oracle compat-librdkafka compat-franz-go compat-kafka-tools compat-kafka-tests migration mixed-coordinators
        - kerberos-migration active-directory secure kerberos-kubernetes service-accounts-kubernetes
        - hostile cluster full-disks memory-limits
        - mirror-drill mirror-peers tiered-kubernetes backup-kubernetes mirror-kubernetes
        - all-features restores
        - endurance
        - streams connect connectors pipeline connect-move connect-kubernetes pipeline-kubernetes
        - crds reconciler topics users kubernetes operator
        - operator-kills upgrades registry-kubernetes console-kubernetes diagnostics-kubernetes
        - pods listeners shared-rules platforms
        - gitops gitops-lint monitoring
        - operations manual adoption
        - client-moves incidents
        - --release dist
    uses: ./.github/workflows/verify.yaml
    with:
      arguments: ${{ matrix.arguments }}

  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    env:
      RUSTUP_TOOLCHAIN: 1.95.0
    steps:
    - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
      with: {persist-credentials: false}
    - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
    - run: cargo install --locked cargo-deny --version 0.19.0
    - run: cargo deny --locked check advisories
