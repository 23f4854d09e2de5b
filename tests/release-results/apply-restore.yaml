result: passed
passed: 3
failed: 0
skipped: 0
minutes: 6
commit: "9123ef79"
package: 0.12.0-gc340d709
build: native
