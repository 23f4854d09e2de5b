result: passed
passed: 3
failed: 0
skipped: 0
minutes: 4
commit: "c3cf6fff"
package: 0.12.0-gc340d709
build: native
