result: passed
passed: 11
failed: 0
skipped: 0
minutes: 7
commit: "a1f5534e"
package: 0.12.0-gc340d709
build: native
