result: passed
passed: 2
failed: 0
skipped: 0
minutes: 5
commit: "9123ef79"
package: 0.12.0-gc340d709
build: native
