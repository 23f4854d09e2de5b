result: passed
passed: 2
failed: 0
skipped: 0
minutes: 8
commit: "a8900c1d"
