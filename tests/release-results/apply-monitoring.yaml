result: passed
passed: 2
failed: 0
skipped: 0
minutes: 11
commit: "c340d709"
package: 0.12.0-gc340d709
build: native
