result: passed
passed: 4
failed: 0
skipped: 0
minutes: 12
commit: "87c685c2"
package: 0.12.0-gcac5a7bc
build: native
