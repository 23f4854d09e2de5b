result: passed
passed: 8885
failed: 0
skipped: 0
minutes: 24
commit: "b246e0e4"
