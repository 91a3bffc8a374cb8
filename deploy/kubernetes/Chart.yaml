# The templates read the manifests in base and fdb, and change only what values.yaml sets.
apiVersion: v2
name: coffer
description: A ledger for promotion budgets, coupons and credits
version: 0.11.0
appVersion: 0.11.0
kubeVersion: ">=1.27.0-0"
