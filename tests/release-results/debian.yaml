result: passed
passed: 3
failed: 0
skipped: 0
minutes: 8
commit: "34aa037c"
package: 0.12.0-gb246e0e4
build: native
