result: passed
passed: 99
failed: 0
skipped: 0
minutes: 14
commit: "398c979a"
package: 0.12.0-gcac5a7bc
build: native
