version: v2
modules:
  - path: .
    excludes:
      - gen
      - vendor
  - path: vendor
    lint:
      ignore:
        - vendor
    breaking:
      ignore:
        - vendor
lint:
  use:
    - STANDARD
  # Refund is Reverse by another name, with the same messages.
  ignore_only:
    RPC_REQUEST_RESPONSE_UNIQUE:
      - coffer/v1/reservation.proto
    RPC_REQUEST_STANDARD_NAME:
      - coffer/v1/reservation.proto
    RPC_RESPONSE_STANDARD_NAME:
      - coffer/v1/reservation.proto
breaking:
  use:
    - PACKAGE
