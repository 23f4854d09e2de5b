result: passed
passed: 2
failed: 0
skipped: 0
minutes: 4
commit: "099aaeef"
package: 0.12.0-gb246e0e4
build: native
