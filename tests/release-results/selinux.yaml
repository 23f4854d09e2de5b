result: passed
passed: 1
failed: 0
skipped: 0
minutes: 17
commit: "375611ab"
package: 0.13.0-g57469483
build: native
