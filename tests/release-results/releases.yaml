result: passed
passed: 39
failed: 0
skipped: 0
minutes: 20
commit: "c340d709"
package: 0.12.0-gc340d709
build: native
