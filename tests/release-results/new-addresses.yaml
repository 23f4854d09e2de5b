result: passed
passed: 4
failed: 0
skipped: 0
minutes: 9
commit: "f59bff04"
package: 0.12.0-gcac5a7bc
build: native
