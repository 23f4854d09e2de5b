name: Release gate

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:
    inputs:
      release:
        description: Build every package, and run only the release set
        type: boolean
        required: true

permissions:
  contents: read

jobs:
  package:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    outputs:
      shards: ${{ steps.list.outputs.shards }}
    env:
      RELEASE: ${{ inputs.release && 'yes' || '' }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@a98b56852c35b8e3190ac28c8c2271da59106c68 # v6.0.0
        with:
          global-json-file: global.json
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      - if: inputs.release
        run: ./ballast package --output out/dist --native
      - if: ${{ !inputs.release }}
        run: ./ballast package --output out/dist --native --arch amd64 --format deb
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: dist
          path: out/dist
          if-no-files-found: error
      # A shard whose outside programs a runner lacks gets no job, so that it cannot look passed.
      - id: list
        name: List the shards
        run: |
          shards=$(eng/release --names ${RELEASE:+--set} 2>>"$GITHUB_STEP_SUMMARY")
          echo "shards=$shards" >>"$GITHUB_OUTPUT"

  audit:
    needs: package
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@a98b56852c35b8e3190ac28c8c2271da59106c68 # v6.0.0
        with:
          global-json-file: global.json
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: dist
          path: out/dist
      - name: Audit what the packages contain
        run: |
          for package in out/dist/*.deb; do
            dpkg-deb --extract "$package" "$package.files"
            eng/audit "$package.files"/opt/ballast/*/share/sbom.cdx.json
          done

  # A machine for each, because drills miss their limits beside another shard.
  shard:
    needs: package
    name: ${{ matrix.shard }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.package.outputs.shards) }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@a98b56852c35b8e3190ac28c8c2271da59106c68 # v6.0.0
        with:
          global-json-file: global.json
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: dist
          path: out/dist
      - name: Run the shard on the package
        run: |
          rm -f "tests/release-results/$SHARD.yaml"
          BALLAST_PACKAGE=$(realpath out/dist/*_amd64.deb) eng/as-root ./ballast test --release "$SHARD"
        env:
          SHARD: ${{ matrix.shard }}
      - if: always()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: result-${{ matrix.shard }}
          path: tests/release-results/${{ matrix.shard }}.yaml
      - if: failure()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: logs-${{ matrix.shard }}
          path: out/release
