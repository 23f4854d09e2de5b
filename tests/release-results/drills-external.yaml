result: passed
passed: 1
failed: 0
skipped: 0
minutes: 4
commit: "de925319"
package: 0.12.0-ge54e3741
build: native
