result: passed
passed: 4
failed: 0
skipped: 0
minutes: 9
commit: "de925319"
package: 0.12.0-ge54e3741
build: native
