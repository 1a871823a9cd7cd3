# An image with kvnode and kvctl: see docs/operate/kubernetes.md.
ARG BASE=debian:12-slim

FROM $BASE AS build
WORKDIR /src
COPY scripts/setup scripts/
RUN scripts/setup && scripts/setup packages dpkg-dev file
COPY . .
RUN cmake -B build -G Ninja && cd build && cpack

FROM $BASE
# Kubernetes can tell only from a numeric id that the user is not root.
RUN --mount=from=build,source=/src/build,target=/mnt \
    apt-get update \
    && apt-get install -y --no-install-recommends /mnt/kvnode_*.deb \
    && apt-get clean && rm -r /var/lib/apt/lists/* \
    && groupmod --gid 10001 kvnode && usermod --uid 10001 kvnode \
    && chown kvnode: /var/lib/kvnode && chgrp kvnode /etc/kvnode
USER 10001:10001
WORKDIR /var/lib/kvnode
ENV KVNODE_HOST=0.0.0.0 KVNODE_DATA_DIR=/var/lib/kvnode
EXPOSE 9021 9121
ENTRYPOINT ["kvnode"]
