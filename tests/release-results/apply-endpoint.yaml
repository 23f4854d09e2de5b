result: passed
passed: 3
failed: 0
skipped: 0
minutes: 7
commit: "e8423312"
package: 0.12.0-ga1f5534e
build: native
