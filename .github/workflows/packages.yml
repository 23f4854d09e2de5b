name: Packages

on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  publish:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: mamba-org/setup-micromamba@v2
      - run: ./ballast package --output out/dist --native
      - run: eng/publish "$GITHUB_REF_NAME" out/dist
        env:
          GH_TOKEN: ${{ github.token }}
