name: Packages

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  tests:
    uses: ./.github/workflows/ci.yml

  gate:
    uses: ./.github/workflows/release-gate.yml
    with:
      release: true

  # Nothing is built here: it publishes the .deb that the gate has tested, and the packages that were built with it.
  publish:
    needs: [tests, gate]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      id-token: write
      attestations: write
      artifact-metadata: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: dist
          path: out/dist
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: result-*
          merge-multiple: true
          path: tests/release-results
      - name: Check the whole release set, also the shards that no runner can run
        run: BALLAST_PACKAGE=$(realpath out/dist/*_amd64.deb) eng/release --check --set
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-checksums: out/dist/SHA256SUMS
      - run: eng/publish "$GITHUB_REF_NAME" out/dist
        env:
          GH_TOKEN: ${{ github.token }}
