result: passed
passed: 14
failed: 0
skipped: 0
minutes: 3
commit: "db11c71c"
package: 0.12.0-gb246e0e4
build: native
