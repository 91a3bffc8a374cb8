# Coffer with the FoundationDB engine. Build from the repository's root:
#
#   docker build -f deploy/fdb/Dockerfile --build-arg FDB_SHA256=… -t coffer:fdb .
#
# FDB_SHA256 is the checksum of foundationdb-clients_${FDB_VERSION}-1_amd64.deb
# at https://github.com/apple/foundationdb/releases, published next to the
# package. It has no default, so that you choose which package to trust.
ARG GO_VERSION=1.26
ARG DEBIAN=bookworm

FROM debian:${DEBIAN}-slim AS fdb
ARG FDB_VERSION=7.3.79
ARG FDB_SHA256
ADD https://github.com/apple/foundationdb/releases/download/${FDB_VERSION}/foundationdb-clients_${FDB_VERSION}-1_amd64.deb /clients.deb
RUN test -n "${FDB_SHA256}" || { echo "give --build-arg FDB_SHA256=…, the checksum of the client package; see docs/operate/foundationdb.md" >&2; exit 1; }
RUN echo "${FDB_SHA256}  /clients.deb" | sha256sum --check --strict && dpkg-deb --extract /clients.deb /client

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
