# The image that replaces apache/kafka: the minimal image's programs, with a shell and Kafka's paths and user.
#
#   docker build -t ottla-kafka:0.6.0 examples/containers/images
ARG OTTLA_IMAGE=ottla:0.6.0
ARG BASE_IMAGE=docker.io/library/debian:12-slim

FROM ${OTTLA_IMAGE} AS ottla

FROM ${BASE_IMAGE}
LABEL org.opencontainers.image.title="Ottla" \
      org.opencontainers.image.description="A Kafka-compatible broker with the layout of the image apache/kafka" \
      org.opencontainers.image.licenses="Apache-2.0"

# Health checks use the BusyBox tools of Kafka's image. The nc of Debian's BusyBox has no -z.
# They also use syntax of its sh that dash misreads, such as &>.
RUN set -eu; \
    if ! dpkg -s busybox netcat-openbsd >/dev/null 2>&1; then \
        apt-get update; \
        apt-get install -y --no-install-recommends busybox netcat-openbsd; \
        rm -rf /var/lib/apt/lists/*; \
    fi; \
    for tool in netstat nslookup ps wget; do ln -s /bin/busybox "/usr/local/bin/$tool"; done; \
    ln -sf bash /bin/sh

COPY --from=ottla /usr/bin/ /usr/bin/
COPY --from=ottla /usr/share/doc/ottla/ /usr/share/doc/ottla/
COPY run /etc/kafka/docker/run
# Testcontainers edits these scripts as the container's user.
COPY --chown=1000:0 confluent/ /etc/confluent/docker/
COPY --chown=1000:0 server.properties /opt/kafka/config/server.properties

# A new named volume takes the owner of its mount point. Group 0 is that of an arbitrary --user.
# The working directory stays /, as in Kafka's image; the link .ottla leads `ottla up` to the data directory.
RUN set -eu; \
    echo 'appuser:x:1000:1000::/home/appuser:/bin/bash' >>/etc/passwd; \
    echo 'appuser:x:1000:' >>/etc/group; \
    install -d -o 1000 -g 0 -m 775 /home/appuser /opt/kafka /opt/kafka/bin /opt/kafka/config \
        /etc/kafka /etc/kafka/secrets /mnt/shared/config /var/lib/kafka /var/lib/kafka/data \
        /tmp/kraft-combined-logs /tmp/kafka-logs /bitnami /bitnami/kafka /bitnami/kafka/data \
        /etc/confluent /etc/confluent/docker /kafka /kafka/data; \
    mkdir /opt/bitnami; \
    ln -s ../kafka /opt/bitnami/kafka; \
    chmod 755 /etc/kafka/docker/run; \
    chmod 775 /etc/confluent/docker/*; \
    ln -s /etc/confluent/docker/zookeeper-server-start /usr/local/bin/; \
    ln -s etc/confluent/zookeeper.properties /zookeeper.properties; \
    for name in cub ub; do ln -s ottla "/usr/bin/$name"; done; \
    ln -s ../opt/kafka/bin /kafka/bin; \
    ln -s var/lib/kafka/data /.ottla; \
    ottla install-scripts /opt/kafka/bin

USER 1000:1000
VOLUME ["/var/lib/kafka/data"]
EXPOSE 9092
CMD ["/etc/kafka/docker/run"]
