name: Packages

on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  publish:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: ./ballast package --output out/dist
      - run: eng/publish "$GITHUB_REF_NAME" out/dist
        env:
          GH_TOKEN: ${{ github.token }}
