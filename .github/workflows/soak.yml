name: Soak

on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # A job may run for six hours, which is less than the soak needs. Each lab file therefore gets its own job.
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          git ls-files 'test/lab/*.test.ts' |
            jq -Rnr '"parts=\(["unit scenarios netns realtime", "benchmarks", inputs])"' >>"$GITHUB_OUTPUT"

  soak:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    uses: ./.github/workflows/on-debian.yml
    with:
      arguments: --soak ${{ matrix.part }}
      minutes: 180
