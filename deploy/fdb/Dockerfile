# Coffer with the FoundationDB engine, for amd64 or arm64. Build from the repository's root:
#
#   docker build -f deploy/fdb/Dockerfile -t coffer:fdb .
ARG GO_VERSION=1.26
ARG DEBIAN=bookworm
ARG FDB_VERSION=7.3.79

FROM foundationdb/foundationdb:${FDB_VERSION} AS upstream

# The client library comes from FoundationDB's image. That image has no headers, so those come from the client package.
# With FDB_SHA256, the checksum of a package that you trust, everything comes from that package.
FROM golang:${GO_VERSION}-${DEBIAN} AS fdb
ARG FDB_VERSION
ARG FDB_SHA256=""
COPY deploy/fdb/download /
RUN bash /download clients && dpkg-deb --extract clients.deb /client
COPY --from=upstream /usr/lib/libfdb_c.so /client/usr/lib/
COPY --from=upstream /usr/bin/fdbcli /client/usr/bin/
RUN if [ -n "${FDB_SHA256}" ]; then echo "${FDB_SHA256}  clients.deb" | sha256sum --check --strict && dpkg-deb --extract clients.deb /client; fi

FROM golang:${GO_VERSION}-${DEBIAN} AS build
COPY --from=fdb /client/usr/include/foundationdb /usr/include/foundationdb
COPY --from=fdb /client/usr/lib/libfdb_c.so /usr/lib/libfdb_c.so
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG VERSION=""
RUN go build -tags fdb -trimpath -ldflags "-s -w -X main.version=${VERSION}" -o /coffer ./cmd/coffer

FROM debian:${DEBIAN}-slim
COPY --from=fdb /client/usr/lib/libfdb_c.so /usr/lib/libfdb_c.so
COPY --from=fdb /client/usr/bin/fdbcli /usr/bin/fdbcli
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /coffer /usr/bin/coffer
COPY deploy/container.yaml /etc/coffer/coffer.yaml
RUN ldconfig && useradd --system --uid 7420 --home-dir /var/lib/coffer --create-home coffer && coffer version
USER coffer
WORKDIR /var/lib/coffer
VOLUME /var/lib/coffer
EXPOSE 7420
STOPSIGNAL SIGTERM
ENTRYPOINT ["coffer"]
CMD ["serve", "--config", "/etc/coffer/coffer.yaml"]
