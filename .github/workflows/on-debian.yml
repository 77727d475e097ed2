name: Run the tests on Debian

on:
  workflow_call:
    inputs:
      arguments:
        description: The arguments of npm test
        type: string
        default: ""
      minutes:
        description: The time limit
        type: number
        required: true

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.minutes }}
    container:
      image: debian:12
      # The tests create namespaces, and mount overlays, whose folders in /tmp cannot be on Docker's own overlay.
      options: --privileged --init --volume /tmp
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git libatomic1
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/checkout@v5
        with:
          # The compatibility tests build the earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - name: npm test
        shell: bash
        env:
          ARGUMENTS: ${{ inputs.arguments }}
          LANG: C.UTF-8
        run: |
          # The runner's user owns these folders, so Git and the lab's user namespace would refuse them.
          chown -R root: . "$HOME"
          read -ra words <<<"$ARGUMENTS"
          .ci/run "${words[@]}"
