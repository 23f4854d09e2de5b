result: passed
passed: 7
failed: 0
skipped: 0
minutes: 5
commit: "c121022b"
package: 0.12.0-ge54e3741
build: native
