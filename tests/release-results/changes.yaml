result: passed
passed: 44
failed: 0
skipped: 0
minutes: 6
commit: "c3cf6fff"
package: 0.12.0-gc340d709
build: native
