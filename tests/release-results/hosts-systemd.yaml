result: passed
passed: 7
failed: 0
skipped: 0
minutes: 5
commit: "a1f5534e"
package: 0.12.0-ga1f5534e
build: native
