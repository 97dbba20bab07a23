# Not yet run on GitHub.  It keeps the release files as an artifact; a maintainer
# publishes them, as described in docs/contributing.md.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: buildpack-deps:bookworm-scm
      options: --init --privileged
    steps:
      - uses: actions/checkout@v7
      - run: scripts/release "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v7
        with:
          name: lifeboat-${{ github.ref_name }}
          path: build/dist/release/
          if-no-files-found: error
