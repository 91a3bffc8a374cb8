# The clients, the samples and the manual's site.

careless_shoppers() {
  need python3
  typescript_script test:careless
}

vendure() {
  need_modules rpc/typescript
  need_modules rpc/vendure
  need_binary
  npm --prefix rpc/vendure test
}

# The tests that need a server are run by the Go tests in cmd/coffer/internal/blackbox.
python_client() {
  if ! python=$(aiohttp_python); then
    echo "skipped: the asyncio client: aiohttp is not installed"
    python=python3
  fi

  cd rpc/python
  optional "$python" -m unittest
}

examples() {
  use_postgres
  go -C rpc/client/examples test -count=1 -v ./... | .ci/report
}

site() {
  need_modules docs
  npm --prefix docs run build
  npm --prefix docs test
}

step "the TypeScript client" typescript_script test
step "the Stripe samples, against coffer dev" typescript_script test:stripe
step "the TypeScript meter and billing, against coffer dev" typescript_script test:credits
step "the Vendure plugin" vendure
step "careless shoppers use the README's program and the Stripe handler" careless_shoppers
step "the Python client" python_client
step "the Go examples for other engines" examples
step "the manual's site: links, search, tabs and widths" site
