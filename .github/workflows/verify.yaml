# Runs .ci/run as root on Debian 12, which the stages need. The other workflows call this one.
name: Verify
on:
  workflow_call:
    inputs:
      arguments:
        description: The arguments of `cargo verify`. Without any, the tests and the gate run.
        type: string
        default: ""
permissions:
  contents: read
defaults:
  run:
    shell: bash

jobs:
  verify:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: docker.io/library/rust:1.95-bookworm
      # The stages create network namespaces, cgroups and loop devices.
      options: --privileged --cgroupns=host --volume /dev:/dev
    steps:
    - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
      # Some stages build an earlier release.
      with: {fetch-depth: 0, persist-credentials: false}
    - uses: actions/setup-go@44694675825211faa026b3c33043df3e48a5fa00 # v6.0.0
      with: {go-version: "1.26", cache: false}
    - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
      with: {node-version: 20}
    - name: Install the other toolchains
      run: |
        apt-get update
        apt-get install --yes --no-install-recommends cmake maven openjdk-17-jdk-headless python3-dev python3-venv
        cd "$RUNNER_TEMP"
        curl --fail --location --output micromamba.tar.bz2 https://conda.anaconda.org/conda-forge/linux-64/micromamba-2.0.5-0.tar.bz2
        sha256sum --check <<<"bfc2e3a414d651af7508c49998a12b5cf3c7029d56c5ef37c9a3248cd7faef78  micromamba.tar.bz2"
        tar -xjf micromamba.tar.bz2 -C /usr/local bin/micromamba
    - name: Allow enough inotify instances for the Kubernetes nodes
      run: echo 4096 >/proc/sys/fs/inotify/max_user_instances
    - name: Run the stages
      env:
        ARGUMENTS: ${{ inputs.arguments }}
      run: |
        git config --global --add safe.directory '*'
        read -ra arguments <<<"$ARGUMENTS"
        .ci/run "${arguments[@]}"
