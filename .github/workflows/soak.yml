name: Soak

on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  soak:
    # GitHub ends a job after six hours, so the soak is divided.
    strategy:
      fail-fast: false
      matrix:
        steps:
          - unit
          - scenarios netns
          - lab --shard=1/4
          - lab --shard=2/4
          - lab --shard=3/4
          - lab --shard=4/4
    uses: ./.github/workflows/on-debian.yml
    with:
      arguments: --soak packages build ${{ matrix.steps }}
      minutes: 355
