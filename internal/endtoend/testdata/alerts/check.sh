#!/bin/sh
# Checks the alert rules: their syntax, what they say of made-up figures, and of a real cluster whose
# replicas are killed. Also checks the names of that cluster's metrics.
set -e
cd "$(dirname "$0")"
command -v promtool >/dev/null || {
  echo "promtool is missing, which checks the alert rules. It is in Debian's package prometheus," >&2
  echo "and in conda-forge's: micromamba create -p DIR -c conda-forge prometheus, then PATH=DIR/bin:\$PATH" >&2
  exit 1
}
promtool check rules ../../../../docs/monitoring/exchange-alerts.yml
promtool test rules exchange-alerts-test.yml
cd ../.. && EXCHANGE_ALERTS=1 go test -tags long -count=1 -run AlertsOfARealCluster .
