# Not yet run on GitHub.  The long check needs cgroup v1, and more time than a hosted
# runner allows.  Register a runner that runs as root on Debian 12, with micromamba.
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
      - uses: actions/checkout@v4
      - run: scripts/check --long --resume
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs
          path: build/check/
