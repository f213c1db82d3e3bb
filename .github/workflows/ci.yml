# Runs the commands of the README and of .ci/run on each push and pull request. The commands install what they need.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  readme:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 20, cache: npm }
      - run: npm run check
      - run: npm test
      - name: npm run lab
        timeout-minutes: 3
        run: |
          log="$RUNNER_TEMP/lab.log"
          npm run lab > "$log" 2>&1 &
          lab=$!
          trap 'cat "$log"' EXIT
          until address=$(grep -m 1 -oE 'http://(127\.0\.0\.1|localhost):[0-9]+' "$log"); do
            kill -0 "$lab"
            sleep 1
          done
          curl --fail --silent --show-error --output /dev/null "$address"
          kill "$lab"
      - run: npm install -g "./$(npm pack --silent)"
      - run: quorum --version

  long:
    needs: readme
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 20, cache: npm }
      # The tests of push notifications take the ntfy server from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
      - run: npm run test:long -- --shard=${{ matrix.shard }}/${{ strategy.job-total }}
