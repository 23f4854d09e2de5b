result: passed
passed: 1
failed: 0
skipped: 0
minutes: 18
commit: "87c685c2"
package: 0.12.0-gcac5a7bc
build: native
