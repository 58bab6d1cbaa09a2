# Publishes the tarballs, wheels, images and chart of a tag. See docs/internals/releasing.md.
name: Release
on:
  push:
    tags: ["v[0-9]*"]
permissions:
  contents: read
concurrency: release-${{ github.ref }}
defaults:
  run:
    shell: bash
env:
  # The chart's image tag depends on the compiler, so both architectures need the same one.
  RUSTUP_TOOLCHAIN: 1.95.0

jobs:
  build:
    strategy:
      matrix:
        include:
        - {arch: x86_64, runner: ubuntu-24.04}
        - {arch: aarch64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    env:
      ARCH: ${{ matrix.arch }}
    steps:
    - uses: actions/checkout@v5
      with: {persist-credentials: false}
    - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
    - name: Compare the tag with the version
      run: |
        version=$(cargo metadata --locked --format-version 1 | jq -r '.packages[] | select(.name == "ottla-cli").version')
        if [ "$GITHUB_REF_NAME" != "v$version" ]; then
          echo "::error::The tag is $GITHUB_REF_NAME, but Cargo.toml has version $version."
          exit 1
        fi
        echo "VERSION=$version" >>"$GITHUB_ENV"
    - name: Point the chart at the published image
      run: |
        sed -i "s|repository: docker.io/library/ottla$|repository: ghcr.io/${GITHUB_REPOSITORY,,}|" charts/ottla/values.yaml
        grep 'repository: ghcr.io/' charts/ottla/values.yaml
    - run: cargo dist
    - name: Try the wheel
      run: |
        python3 -m venv "$RUNNER_TEMP/venv"
        "$RUNNER_TEMP/venv/bin/pip" install dist/*.whl -r e2e/wheel/requirements.txt
        "$RUNNER_TEMP/venv/bin/pytest" examples/pytest
    - name: Build and try the image that replaces Kafka's
      run: |
        minimal=$(docker load --input "dist/ottla-$VERSION-$ARCH-image.tar" | sed -n 's/^Loaded image: //p')
        docker build --build-arg "OTTLA_IMAGE=$minimal" --tag "ottla-kafka:$VERSION" examples/containers/images
        docker compose --file examples/containers/compose.yaml up --wait
        docker compose --file examples/containers/compose.yaml down --volumes
        docker save --output "dist/ottla-kafka-$VERSION-$ARCH-image.tar" "ottla-kafka:$VERSION"
    - uses: actions/upload-artifact@v4
      with:
        name: ${{ matrix.arch }}
        path: dist/
        if-no-files-found: error

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
    - uses: actions/download-artifact@v5
    - name: Collect the files
      run: |
        echo "VERSION=${GITHUB_REF_NAME#v}" >>"$GITHUB_ENV"
        mkdir release
        for arch in x86_64 aarch64; do
          (cd "$arch" && sha256sum --check SHA256SUMS)
          cp "$arch"/ottla-* release/
        done
        # Both charts must name the same image tag.
        diff <(helm show chart x86_64/*.tgz) <(helm show chart aarch64/*.tgz)
        (cd release && sha256sum ottla-* >SHA256SUMS)
    - name: Push the images
      run: |
        docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
        build=$(helm show chart "release/ottla-$VERSION.tgz" | sed -n 's/^appVersion: //p')
        for suffix in "" -kafka; do
          image=ghcr.io/${GITHUB_REPOSITORY,,}$suffix
          for arch in x86_64 aarch64; do
            skopeo copy "docker-archive:release/ottla$suffix-$VERSION-$arch-image.tar" "docker://$image:$build-$arch"
          done
          docker buildx imagetools create --tag "$image:$VERSION" --tag "$image:$build" "$image:$build"-{x86_64,aarch64}
        done
    - name: Push the chart
      run: |
        helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
        helm push "release/ottla-$VERSION.tgz" "oci://ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/charts"
    - name: Create the release
      run: gh release create "$GITHUB_REF_NAME" release/* --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes
