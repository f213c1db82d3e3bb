# Runs the commands of the README and of .ci/run on each push and pull request. The commands install what they need.
# For a tag of `npm run release`, it then attaches the packed file to that tag's release.
name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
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
        with: { node-version: 26, cache: npm }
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
        with: { node-version: 26, cache: npm }
      # The long tests take ntfy, Redis 8 and Valkey from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
      - run: npm run test:long -- --shard=${{ matrix.shard }}/4

  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - run: .ci/image

  release:
    if: github.ref_type == 'tag'
    needs: [long, image]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - run: npm pack
      - name: Attach the packed file
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          # The file has this name only if the tag matches the version in package.json.
          file="quorum-${GITHUB_REF_NAME#v}.tgz"
          test -f "$file"
          changelog="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md"
          gh release view "$GITHUB_REF_NAME" || gh release create "$GITHUB_REF_NAME" --verify-tag --notes "Changes: $changelog"
          gh release upload "$GITHUB_REF_NAME" "$file" --clobber
