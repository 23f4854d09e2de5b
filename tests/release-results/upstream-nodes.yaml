result: passed
passed: 3
failed: 0
skipped: 0
minutes: 7
commit: "1793014c"
package: 0.12.0-g943727ce
build: native
