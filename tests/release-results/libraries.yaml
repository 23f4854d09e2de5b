result: passed
passed: 21
failed: 0
skipped: 0
minutes: 3
commit: "82919509"
package: 0.13.0-g5bea50f7
build: native
