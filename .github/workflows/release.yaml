# Tests a tag, and publishes its signed tarballs, wheels, images, chart and manual. See docs/internals/releasing.md.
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
  RUSTUP_TOOLCHAIN: 1.100.1

jobs:
  tests:
    uses: ./.github/workflows/tests.yaml

  nightly:
    uses: ./.github/workflows/nightly.yaml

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
    - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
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
    - name: Add the source code of the glibc that is linked, as the LGPL requires
      run: |
        sudo sed -i 's/^Types: deb$/Types: deb deb-src/' /etc/apt/sources.list.d/ubuntu.sources
        sudo apt-get update
        # Only the current package's source is sure to be available, so that is the one to link.
        sudo apt-get install --yes libc6-dev
        mkdir "$RUNNER_TEMP/glibc"
        (cd "$RUNNER_TEMP/glibc" && apt-get source --download-only "glibc=$(dpkg-query --show --showformat '${Version}' libc6-dev)")
        mkdir dist
        tar -cf "dist/ottla-$VERSION-$ARCH-glibc-source.tar" -C "$RUNNER_TEMP" glibc
    - run: cargo dist
    - name: Try the wheel
      run: |
        python3 -m venv "$RUNNER_TEMP/venv"
        "$RUNNER_TEMP/venv/bin/pip" install dist/*.whl -r e2e/programs/wheel/requirements.txt
        "$RUNNER_TEMP/venv/bin/pytest" examples/pytest
    - name: Build and try the image that replaces Kafka's
      run: |
        minimal=$(docker load --input "dist/ottla-$VERSION-$ARCH-image.tar" | sed -n 's/^Loaded image: //p')
        # Debian serves only the source code of its current packages, which the next step needs.
        docker build --tag current-debian - <<EOF
        FROM docker.io/library/debian:12-slim
        RUN apt-get update && apt-get upgrade --yes && rm -rf /var/lib/apt/lists/*
        EOF
        docker build --build-arg "OTTLA_IMAGE=$minimal" --build-arg BASE_IMAGE=current-debian \
          --tag "ottla-kafka:$VERSION" examples/containers/images
        docker compose --file examples/containers/compose.yaml up --wait
        docker compose --file examples/containers/compose.yaml down --volumes
        docker save --output "dist/ottla-kafka-$VERSION-$ARCH-image.tar" "ottla-kafka:$VERSION"
    - name: Add the source code of that image's Debian packages, as the GPL requires
      run: |
        docker run --rm --interactive --user 0 --volume "$RUNNER_TEMP/debian:/sources" --workdir /sources \
          "ottla-kafka:$VERSION" bash -eo pipefail <<'EOF'
        sed -i 's/^Types: deb$/Types: deb deb-src/' /etc/apt/sources.list.d/debian.sources
        apt-get update </dev/null
        dpkg-query --show --showformat '${source:Package}=${source:Version}\n' | sort --unique >packages.txt
        xargs apt-get source --download-only --only-source <packages.txt
        EOF
        tar -cf "dist/ottla-kafka-$VERSION-$ARCH-debian-source.tar" -C "$RUNNER_TEMP" debian
    - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
      with:
        name: ${{ matrix.arch }}
        path: dist/
        if-no-files-found: error

  manual:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
    - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
      with: {persist-credentials: false}
    - name: Pack the manual, the source code and this version's part of the changelog
      run: |
        version=${GITHUB_REF_NAME#v}
        python3 -m venv "$RUNNER_TEMP/venv"
        "$RUNNER_TEMP/venv/bin/pip" install -r docs/.site/requirements.txt
        npm ci --prefix docs/.site
        "$RUNNER_TEMP/venv/bin/mkdocs" build -f docs/.site/mkdocs.yml --no-directory-urls \
          --site-dir "$RUNNER_TEMP/ottla-$version-manual"
        mkdir dist
        tar -czf "dist/ottla-$version-manual.tar.gz" -C "$RUNNER_TEMP" "ottla-$version-manual"
        git archive --prefix "ottla-$version/" --output "dist/ottla-$version-source.tar.gz" HEAD
        awk -v heading="## $version" '/^## / { inside = $0 == heading; next } inside' CHANGELOG.md >dist/notes.md
        test -s dist/notes.md
    - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
      with:
        name: manual
        path: dist/
        if-no-files-found: error

  publish:
    needs: [tests, nightly, build, manual]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
      # Sigstore signs with the identity of this workflow, so there is no key to keep.
      id-token: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
    - uses: actions/download-artifact@634f93cb2916e3fdff6788551b99b062d0335ce0 # v5.0.0
    - uses: sigstore/cosign-installer@faadad0cce49287aee09b3a48701e75088a2c6ad # v4.0.0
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
        cp manual/ottla-* release/
        (cd release && sha256sum ottla-* >SHA256SUMS)
        cosign sign-blob --yes --bundle release/SHA256SUMS.sigstore.json release/SHA256SUMS
    - name: Push and sign the images
      run: |
        docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
        build=$(helm show chart "release/ottla-$VERSION.tgz" | sed -n 's/^appVersion: //p')
        for suffix in "" -kafka; do
          image=ghcr.io/${GITHUB_REPOSITORY,,}$suffix
          for arch in x86_64 aarch64; do
            skopeo copy "docker-archive:release/ottla$suffix-$VERSION-$arch-image.tar" "docker://$image:$build-$arch"
          done
          docker buildx imagetools create --tag "$image:$VERSION" --tag "$image:$build" "$image:$build"-{x86_64,aarch64}
          digest=$(skopeo inspect --raw "docker://$image:$build" | sha256sum | cut -d ' ' -f 1)
          cosign sign --yes --recursive "$image@sha256:$digest"
        done
    - name: Push and sign the chart
      run: |
        helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
        charts=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/charts
        helm push "release/ottla-$VERSION.tgz" "oci://$charts"
        digest=$(skopeo inspect --raw "docker://$charts/ottla:$VERSION" | sha256sum | cut -d ' ' -f 1)
        cosign sign --yes "$charts/ottla@sha256:$digest"
    - name: Create the release
      run: gh release create "$GITHUB_REF_NAME" release/* --repo "$GITHUB_REPOSITORY" --verify-tag --notes-file manual/notes.md
