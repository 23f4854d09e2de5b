result: passed
passed: 1
failed: 0
skipped: 0
minutes: 7
commit: "76e363ec"
package: 0.13.0-g76e363ec
build: native
