result: passed
passed: 1
failed: 0
skipped: 0
minutes: 8
commit: "cac5a7bc"
package: 0.12.0-gcac5a7bc
build: native
