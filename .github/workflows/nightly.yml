name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    # The scripts install Debian's packages as root, and create namespaces and containers.
    container:
      image: node:26-bookworm
      options: --privileged --init
      # The store of podman cannot lie on the overlay of this container.
      volumes:
        - /var/lib/containers
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      # The checkout belongs to the runner's user, not to root.
      - run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 11.0.x
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: ./test long
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: test-logs
          path: .test/*.log
          include-hidden-files: true
