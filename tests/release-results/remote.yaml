result: passed
passed: 3
failed: 0
skipped: 0
minutes: 11
commit: "17896934"
package: 0.12.0-g31a989b0
build: native
