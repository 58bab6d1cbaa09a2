# The tests and the gate on Linux, and the tests and the demo on macOS.
name: Tests
on:
  pull_request:
  push:
    branches: [main]
  workflow_call:
permissions:
  contents: read

jobs:
  gate:
    uses: ./.github/workflows/verify.yaml

  macos:
    runs-on: macos-15
    timeout-minutes: 90
    env:
      RUSTUP_TOOLCHAIN: 1.100.1
    steps:
    - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
      with: {persist-credentials: false}
    - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
    # Only libraries: a checkout gives the sources new times, so our programs are compiled again anyway.
    - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: |
          ~/.cargo/registry
          target/*/build/*
          !target/*/build/ottla-*
        key: macos-${{ hashFiles('Cargo.lock', 'Cargo.toml', '.github/workflows/tests.yaml') }}
    - run: cargo test --locked
    - run: cargo demo
