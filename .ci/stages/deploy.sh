# The image, the chart and the alerts.

deployments() {
  [ "$(id -u)" -eq 0 ] || skip "it needs root"
  .ci/install nightly
  .ci/test-deploy
}

step "the deployment tests" deployments
