# Runs .ci/run for each change. Every night and on demand, it instead runs the checks, all shards and further simulator
# seeds in parallel jobs, fuzzes the parsers and measures the coverage.
# "Test tiers" in CONTRIBUTING.md explains the tiers and the shards.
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

# A pull request cancels its previous run. Runs on main are never cancelled, because each one covers another shard.
concurrency:
  group: ${{ github.workflow }}-${{ github.event.pull_request.number || github.run_id }}
  cancel-in-progress: true

jobs:
  # Lists the arguments of .ci/run for each job of "test".
  plan:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      commands: ${{ steps.list.outputs.commands }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - id: list
        # An explicit shell has the option pipefail.
        shell: bash
        run: |
          case $GITHUB_EVENT_NAME in
            push | pull_request) commands='["since"]' ;;
            *)
              commands=$(.ci/run shards | jq --null-input --raw-input --compact-output \
                --arg seeds "seeds $((GITHUB_RUN_ID * 500)) 500" '["checks", $seeds, "shard " + inputs]')
              ;;
          esac
          echo "commands=$commands" >>"$GITHUB_OUTPUT"

  test:
    needs: plan
    strategy:
      # One failed shard must not hide another.
      fail-fast: false
      matrix:
        command: ${{ fromJSON(needs.plan.outputs.commands) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    env:
      # Enables the part of TransactionalUpgradeIT that downloads franz-go from Go's module proxy.
      WEIR_TEST_FRANZ_GO: "true"
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          # The number of commits selects the shard. The linters and the shard "upgrade" use earlier commits.
          fetch-depth: 0
          persist-credentials: false
      # Only this job uses the cache. The other jobs need fewer artifacts, and would store an incomplete one.
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: "25"
          cache: maven
      - uses: ./.github/actions/setup-maven
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: "26"
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: "1.25"
          cache: false
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          init-shell: none
          generate-run-shell: false
          post-cleanup: none
      - name: Share the Maven cache with root
        run: |
          sudo mkdir -p /root/.m2
          sudo mount --bind ~/.m2 /root/.m2
      # Shards need root, because they install packages and create network namespaces and loop devices.
      - name: Run .ci/run
        env:
          COMMAND: ${{ matrix.command }}
          # Only a push and a pull request have a base.
          BASE: ${{ github.event.pull_request.base.sha || github.event.before }}
        run: |
          read -ra arguments <<<"$COMMAND $BASE"
          sudo --preserve-env=JAVA_HOME,WEIR_TEST_FRANZ_GO env "PATH=$PATH" .ci/run "${arguments[@]}"
      - name: Restore the ownership of the cache and the reports
        if: always()
        run: sudo chown -R "$(id -u):$(id -g)" ~/.m2 .
      - name: Upload the test reports
        if: failure()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: test-reports-${{ strategy.job-index }}
          path: |
            */target/*-reports/
            examples/*/target/*-reports/
          retention-days: 14

  fuzz:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    strategy:
      fail-fast: false
      matrix:
        target: [kafka, grpc, schemas, rest, manifests, segments]
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: "25"
      - uses: ./.github/actions/setup-maven
      - name: Fuzz for ten minutes
        run: .ci/fuzz ${{ matrix.target }}
      - name: Upload the input of the finding
        if: failure()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: fuzz-${{ matrix.target }}
          path: |
            target/fuzz/crash-*
            target/fuzz/oom-*
            target/fuzz/timeout-*
          retention-days: 14

  coverage:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: "25"
      - uses: ./.github/actions/setup-maven
      - name: Run the default tests with JaCoCo
        run: ./mvnw -B -ntp verify -Pcoverage
      - name: Upload the coverage report
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: coverage
          path: "*/target/site/jacoco*/"
          if-no-files-found: error
          retention-days: 14

  vulnerabilities:
    # A newly published vulnerability must not block unrelated pull requests.
    if: github.event_name != 'pull_request'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: "25"
      - uses: ./.github/actions/setup-maven
      - name: Build the SBOM
        run: ./mvnw -B -ntp -Dmaven.test.skip -pl broker-node -am package
      - name: Scan the SBOM with Grype
        uses: anchore/scan-action@e1165082ffb1fe366ebaf02d8526e7c4989ea9d2 # v7.4.0
        with:
          sbom: broker-node/target/weir.sbom.json
          severity-cutoff: high
          output-format: table
