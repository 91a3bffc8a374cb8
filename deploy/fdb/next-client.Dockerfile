# Adds a second client library to Coffer's image, so that its nodes keep working while FoundationDB is upgraded:
#
#   docker build -f deploy/fdb/next-client.Dockerfile --build-arg NEXT=foundationdb/foundationdb:VERSION -t coffer:fdb-next deploy/fdb
ARG IMAGE=coffer:fdb
ARG NEXT

FROM ${NEXT} AS next

FROM ${IMAGE}
COPY --from=next /usr/lib/libfdb_c.so /var/lib/fdb-client/libfdb_c_next.so
ENV FDB_NETWORK_OPTION_EXTERNAL_CLIENT_DIRECTORY=/var/lib/fdb-client
