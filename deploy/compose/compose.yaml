# Three FoundationDB processes, each a coordinator, and three Coffer nodes on
# one machine. For evaluation only: the processes share a disk and a kernel.
# See deploy/fdb for production configurations.
#
#   docker compose -f deploy/compose/compose.yaml up
#
# The nodes listen on 127.0.0.1:7421, 7422 and 7423. Their console needs login.yaml.
name: coffer

x-fdb: &fdb
  image: foundationdb/foundationdb:${FDB_VERSION:-7.3.79}
  restart: unless-stopped
  environment: &fdb-environment
    FDB_NETWORKING_MODE: container
    FDB_PORT: "4500"
    FDB_CLUSTER_FILE_CONTENTS: coffer:compose@172.30.74.11:4500,172.30.74.12:4500,172.30.74.13:4500

x-coffer: &coffer
  image: coffer:fdb
  pull_policy: never # coffer1 builds the image for all three
  restart: unless-stopped
  stop_grace_period: 30s
  depends_on:
    configure:
      condition: service_completed_successfully
  # The client library rewrites the cluster file when coordinators change, so
  # each node has its own writable copy.
  entrypoint: ["/bin/sh", "-ec", "cp -n /etc/coffer/fdb.cluster /var/lib/coffer/fdb.cluster; exec coffer serve --config /etc/coffer/coffer.yaml"]
  healthcheck:
    test: ["CMD", "coffer", "health", "--config", "/etc/coffer/coffer.yaml"]
    interval: 10s
    timeout: 6s
    retries: 6
    start_period: 30s

services:
  fdb1:
    <<: *fdb
    volumes: ["fdb1:/var/fdb/data"]
    networks: {cluster: {ipv4_address: 172.30.74.11}}
  fdb2:
    <<: *fdb
    volumes: ["fdb2:/var/fdb/data"]
    networks: {cluster: {ipv4_address: 172.30.74.12}}
  fdb3:
    <<: *fdb
    volumes: ["fdb3:/var/fdb/data"]
    networks: {cluster: {ipv4_address: 172.30.74.13}}

  # Configures the database. It has no effect if the database is already configured.
  configure:
    <<: *fdb
    restart: on-failure
    depends_on: [fdb1, fdb2, fdb3]
    entrypoint: ["/bin/bash", "-ec"]
    command:
      - |
        cp /etc/coffer/fdb.cluster /tmp/fdb.cluster
        fdbcli -C /tmp/fdb.cluster --timeout 10 --exec 'status minimal' | grep -q 'is available' ||
          fdbcli -C /tmp/fdb.cluster --timeout 30 --exec 'configure new double ssd'
        fdbcli -C /tmp/fdb.cluster --timeout 30 --exec 'status minimal' | grep -q 'is available'
    volumes: ["./fdb.cluster:/etc/coffer/fdb.cluster:ro"]
    networks: [cluster]

  coffer1:
    <<: *coffer
    pull_policy: build
    build:
      context: ../..
      dockerfile: deploy/fdb/Dockerfile
      args:
        FDB_VERSION: ${FDB_VERSION:-7.3.79}
        FDB_SHA256: ${FDB_SHA256:-}
    environment: {COFFER_NODE_ID: coffer1, COFFER_CLUSTER_ADVERTISE: "http://coffer1:7420"}
    volumes: ["coffer1:/var/lib/coffer", "./fdb.cluster:/etc/coffer/fdb.cluster:ro", "./coffer.yaml:/etc/coffer/coffer.yaml:ro"]
    ports: ["127.0.0.1:7421:7420"]
    networks: [cluster]
  coffer2:
    <<: *coffer
    environment: {COFFER_NODE_ID: coffer2, COFFER_CLUSTER_ADVERTISE: "http://coffer2:7420"}
    volumes: ["coffer2:/var/lib/coffer", "./fdb.cluster:/etc/coffer/fdb.cluster:ro", "./coffer.yaml:/etc/coffer/coffer.yaml:ro"]
    ports: ["127.0.0.1:7422:7420"]
    networks: [cluster]
  coffer3:
    <<: *coffer
    environment: {COFFER_NODE_ID: coffer3, COFFER_CLUSTER_ADVERTISE: "http://coffer3:7420"}
    volumes: ["coffer3:/var/lib/coffer", "./fdb.cluster:/etc/coffer/fdb.cluster:ro", "./coffer.yaml:/etc/coffer/coffer.yaml:ro"]
    ports: ["127.0.0.1:7423:7420"]
    networks: [cluster]

volumes:
  fdb1: {}
  fdb2: {}
  fdb3: {}
  coffer1: {}
  coffer2: {}
  coffer3: {}

networks:
  cluster:
    ipam:
      config: [{subnet: 172.30.74.0/24}]
