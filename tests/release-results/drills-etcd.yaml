result: passed
passed: 1
failed: 0
skipped: 0
minutes: 10
commit: "c121022b"
package: 0.12.0-ge54e3741
build: native
