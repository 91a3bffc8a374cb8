# Adds tokens to compose.yaml, so that you can log in to the console. A cluster with tokens also needs TLS.
# Create a token and a certificate in this directory, with any coffer binary:
#
#   mkdir secrets
#   coffer token new --id operator --tenant '*' --role operator --file secrets/tokens.yaml
#   openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj /CN=coffer \
#     -keyout secrets/tls.key -out secrets/tls.crt \
#     -addext subjectAltName=DNS:localhost,DNS:coffer1,DNS:coffer2,DNS:coffer3
#   chmod -R a+rX secrets    # the containers run as another user
#   docker compose -f compose.yaml -f login.yaml up --wait
#
# Open https://localhost:7421, accept your certificate, and enter the token that was printed. The coffer command now
# needs that token in COFFER_TOKEN, and --server https://localhost:7421 --ca secrets/tls.crt.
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
