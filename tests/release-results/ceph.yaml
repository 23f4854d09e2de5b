result: passed
passed: 1
failed: 0
skipped: 0
minutes: 7
commit: "e54e3741"
package: 0.12.0-ge54e3741
build: native
