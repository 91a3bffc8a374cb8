# The short tier of each engine that a cluster runs on.

step "PostgreSQL" on_postgres
step "FoundationDB" on_fdb
