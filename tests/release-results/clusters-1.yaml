result: passed
passed: 96
failed: 0
skipped: 0
minutes: 13
commit: "31a989b0"
package: 0.12.0-g31a989b0
build: native
