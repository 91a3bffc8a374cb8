# Adds tokens to compose.yaml, so that you can log in to the console. A cluster with tokens also needs TLS.
# docs/operate/foundationdb.md has the commands that fill the directory "secrets".
x-settings: &settings
  COFFER_TOKENS: /etc/coffer/secrets/tokens.yaml
  COFFER_TLS_CERT_FILE: /etc/coffer/secrets/tls.crt
  COFFER_TLS_KEY_FILE: /etc/coffer/secrets/tls.key
  COFFER_CLUSTER_CA_FILE: /etc/coffer/secrets/tls.crt

services:
  coffer1:
    environment: {<<: *settings, COFFER_CLUSTER_ADVERTISE: "https://coffer1:7420"}
    volumes: ["./secrets:/etc/coffer/secrets:ro"]
  coffer2:
    environment: {<<: *settings, COFFER_CLUSTER_ADVERTISE: "https://coffer2:7420"}
    volumes: ["./secrets:/etc/coffer/secrets:ro"]
  coffer3:
    environment: {<<: *settings, COFFER_CLUSTER_ADVERTISE: "https://coffer3:7420"}
    volumes: ["./secrets:/etc/coffer/secrets:ro"]
