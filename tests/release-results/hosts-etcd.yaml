result: passed
passed: 11
failed: 0
skipped: 0
minutes: 7
commit: "31a989b0"
package: 0.12.0-g31a989b0
build: native
