name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

# Each job installs the packages that it needs through ./dev.
jobs:
  test:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0  # the linters compare with an earlier commit
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs
          path: build/log

  parts:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      - id: list
        shell: bash  # with pipefail
        run: |
          parts=$(for suite in all full; do
            ./dev test "--$suite" --list | jq -R --arg suite "$suite" '{suite: $suite, part: split(" ")[0]}' || exit
          done | jq -sc .)
          echo "parts=$parts" >>"$GITHUB_OUTPUT"

  # A job for each part of --all and --full. It runs as root, which the bare Debian roots and the tests with other
  # users and networks need.
  part:
    needs: parts
    name: ${{ matrix.suite }} ${{ matrix.part }}
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.parts.outputs.parts) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    env:
      SUITE: ${{ matrix.suite }}
      PART: ${{ matrix.part }}
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0  # the rolling upgrades build the earlier releases
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      - name: Choose seeds that no other run has, above those of the job simulator
        run: echo "QUORATE_FIRST_SEED=$((10 ** 12 + GITHUB_RUN_NUMBER * 1000000))" >>"$GITHUB_ENV"
      - name: Let root clone the checkout, and the tests' other users reach it
        run: |
          sudo git config --system --add safe.directory "$PWD"
          sudo git config --system --add safe.directory "$PWD/.git"
          chmod o+x "$HOME"
      - run: sudo --preserve-env=QUORATE_FIRST_SEED env "PATH=$PATH" ./dev test "--$SUITE" "$PART"
      - name: Fail if the part was skipped
        run: sudo --preserve-env=QUORATE_FIRST_SEED env "PATH=$PATH" ./dev test "--$SUITE" "$PART" --results
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ matrix.part }}
          path: build/log

  # Each job takes the planted bugs whose number ends in one digit.
  mutants:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    strategy:
      fail-fast: false
      matrix:
        digit: [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    env:
      ONLY: ^[0-9]*${{ matrix.digit }}-
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      - run: ./dev mutants --only "$ONLY" --seeds 10000
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v4
        with:
          name: mutants-${{ matrix.digit }}
          path: build/mutants.jsonl

  simulator:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    strategy:
      fail-fast: false
      matrix:
        which: ["", --real]
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      - name: Simulate for an hour, with seeds that no other run has
        run: >
          ./dev fuzz ${{ matrix.which }} --first "$((GITHUB_RUN_NUMBER * 1000000))" --seeds 1000000 --time-limit 3600
          --jobs "$(nproc)"

  # It fails if this build takes clearly more CPU for an operation than the last release does.
  speed:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    env:
      LAST_RELEASE: 82e0f7674ee1ee3c93e734981db092293935bd0a  # 0.6
    defaults:
      run:
        shell: bash  # with pipefail
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      - name: Build the last release
        run: |
          sudo apt-get update
          cmake/packages dev | xargs sudo apt-get install -y --no-install-recommends
          git worktree add --detach "$RUNNER_TEMP/released" "$LAST_RELEASE"
          cd "$RUNNER_TEMP/released"
          cmake --preset release -DQUORATE_WERROR=OFF
          cmake --build --preset release -t lockd lockbench
      - run: ./dev bench --against "$RUNNER_TEMP/released"
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v4
        with:
          name: speed
          path: build/bench/against.jsonl

  parsers:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      - run: ./dev parsers --seconds 1800
      - name: Keep the input that failed
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: corpus
          path: build/corpus
