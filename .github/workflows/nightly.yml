# Not yet run on GitHub.  The long check needs cgroup v1, and more time than a hosted
# runner allows.  Register a runner that runs as root on Debian 12, with GCC 16,
# Node.js 26 and micromamba.
name: nightly
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
concurrency: nightly
jobs:
  long:
    runs-on: [self-hosted, linux, x64]
    timeout-minutes: 1380
    steps:
      - uses: actions/checkout@v7
      - run: scripts/check --long --resume
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs
          path: build/check/
