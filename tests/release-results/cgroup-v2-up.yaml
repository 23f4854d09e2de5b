result: passed
passed: 1
failed: 0
skipped: 0
minutes: 5
commit: "bae5be3b"
package: 0.13.0-g76e363ec
build: native
