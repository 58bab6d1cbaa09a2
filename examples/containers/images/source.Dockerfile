# The minimal image of `cargo dist`, for machines without Linux or Rust. In the repository's root:
#
#   docker build -t ottla:0.6.0 -f examples/containers/images/source.Dockerfile .
ARG RUST_IMAGE=docker.io/library/rust:1.100-bookworm

FROM ${RUST_IMAGE} AS build
WORKDIR /source
COPY . .
# The image's only layer is the largest blob of its archive.
RUN --mount=type=cache,target=/usr/local/cargo/registry \
    --mount=type=cache,target=/source/target \
    set -eu; \
    cargo run --locked --bin ottla-e2e -- image --output /image.tar; \
    mkdir /image /layer; \
    tar -xf /image.tar -C /image; \
    tar -xzf "$(ls -S /image/blobs/sha256/* | head -n 1)" -C /layer

FROM scratch
COPY --from=build /layer/ /
ENV PATH=/usr/bin
USER 10001:10001
ENTRYPOINT ["ottla"]
CMD ["start"]
