result: passed
passed: 197
failed: 0
skipped: 0
minutes: 21
commit: "398c979a"
package: 0.12.0-gcac5a7bc
build: native
