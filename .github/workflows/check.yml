# Not yet run on GitHub.  Without micromamba, the tests that need Kubernetes or an
# object store are skipped.  With it, the lab would be required, and hosted runners
# lack cgroup v1.  nightly.yml runs all of them.
name: check
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: check-${{ github.ref }}
  cancel-in-progress: true
jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: buildpack-deps:bookworm-scm
      options: --init --privileged
    steps:
      - uses: actions/checkout@v7
      - run: .ci/run
        env:
          # The checkout belongs to the runner's user, and the job runs as root.
          GIT_CONFIG_COUNT: "1"
          GIT_CONFIG_KEY_0: safe.directory
          GIT_CONFIG_VALUE_0: "*"
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs
          path: build/check/
