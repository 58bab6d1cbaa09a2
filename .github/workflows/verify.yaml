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
    env:
      CACHED_PATHS: |
        ~/.cache/ottla
        /usr/local/cargo/registry
      # A repository's caches may have 10 GB in all, so the nightly jobs save none of their own.
      SAVES_CACHE: ${{ github.ref == 'refs/heads/main' && inputs.arguments == '' }}
    container:
      image: docker.io/library/rust:1.100-bookworm@sha256:ade39a710ef85f3506cffcfec3e8a24ba090badef1dff2fb798f71d878833fea
      # The stages create network namespaces, cgroups and loop devices.
      options: --privileged --cgroupns=host --volume /dev:/dev
    steps:
    - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
      # Some stages build an earlier release.
      with: {fetch-depth: 0, persist-credentials: false}
    - uses: actions/setup-go@44694675825211faa026b3c33043df3e48a5fa00 # v6.0.0
      with: {go-version: "1.27", cache: false}
    - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
      with: {node-version: 26}
    - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      with: {micromamba-version: 2.0.5-0, init-shell: none}
    - name: Install the other toolchains
      run: |
        apt-get update
        apt-get install --yes --no-install-recommends cmake
        micromamba create --yes --prefix /opt/tools --channel conda-forge openjdk=25 python=3.15 pip maven
        # conda-forge's Maven is older than 3.10, and only fetches its successor.
        micromamba run --prefix /opt/tools mvn --batch-mode --quiet dependency:unpack -DoutputDirectory=/opt \
          -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DmarkersDirectory="$RUNNER_TEMP"
        echo JAVA_HOME=/opt/tools/lib/jvm >>"$GITHUB_ENV"
        # The later line comes first in the PATH.
        printf '%s\n' /opt/tools/bin /opt/apache-maven-3.10.3/bin >>"$GITHUB_PATH"
    - name: Allow enough inotify instances for the Kubernetes nodes
      run: echo 4096 >/proc/sys/fs/inotify/max_user_instances
    # A new key starts from nothing, because cargo never deletes the builds of earlier dependencies.
    - uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      id: cache
      with:
        path: ${{ env.CACHED_PATHS }}
        key: verify-${{ hashFiles('Cargo.lock', 'Cargo.toml', '.github/workflows/verify.yaml') }}
    - name: Run the stages
      env:
        ARGUMENTS: ${{ inputs.arguments }}
      run: |
        git config --global --add safe.directory '*'
        read -ra arguments <<<"$ARGUMENTS"
        .ci/run "${arguments[@]}"
    - name: Leave the incremental state out of the cache
      run: rm -rf ~/.cache/ottla/target/debug/incremental
    - uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      if: env.SAVES_CACHE == 'true' && steps.cache.outputs.cache-hit != 'true'
      with:
        path: ${{ env.CACHED_PATHS }}
        key: ${{ steps.cache.outputs.cache-primary-key }}
