result: passed
passed: 1
failed: 0
skipped: 0
minutes: 10
commit: "9123ef79"
package: 0.12.0-gc340d709
build: native
