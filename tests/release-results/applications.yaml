result: passed
passed: 14
failed: 0
skipped: 0
minutes: 7
commit: "2ba6b680"
package: 0.12.0-gc340d709
build: native
