result: passed
passed: 3
failed: 0
skipped: 0
minutes: 7
commit: "64450065"
package: 0.12.0-gdc993cf7
build: native
