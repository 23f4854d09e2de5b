result: passed
passed: 13
failed: 0
skipped: 0
minutes: 7
commit: "a1f5534e"
package: 0.12.0-ga1f5534e
build: native
