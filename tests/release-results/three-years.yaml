result: passed
passed: 1
failed: 0
skipped: 0
minutes: 12
commit: "ddf15e35"
