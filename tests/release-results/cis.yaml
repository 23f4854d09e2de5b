result: passed
passed: 3
failed: 0
skipped: 0
minutes: 5
commit: "36e94071"
package: 0.12.0-gb246e0e4
build: native
