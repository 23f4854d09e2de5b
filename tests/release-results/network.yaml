result: passed
passed: 21
failed: 0
skipped: 0
minutes: 8
commit: "4167ad4d"
package: 0.12.0-g4167ad4d
build: native
