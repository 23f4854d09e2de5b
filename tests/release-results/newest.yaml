result: passed
passed: 3
failed: 0
skipped: 0
minutes: 4
commit: "952ee7d6"
package: 0.13.0-g9f512381
build: native
