result: passed
passed: 5
failed: 0
skipped: 0
minutes: 10
commit: "b246e0e4"
package: 0.12.0-gb246e0e4
build: native
