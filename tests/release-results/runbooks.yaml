result: passed
passed: 1
failed: 0
skipped: 0
minutes: 18
commit: "9c9d42cb"
package: 0.12.0-gdc993cf7
build: native
