result: passed
passed: 130
failed: 0
skipped: 0
minutes: 15
commit: "7ce74d08"
package: 0.12.0-g7ce74d08
build: native
