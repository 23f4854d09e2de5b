result: passed
passed: 1
failed: 0
skipped: 0
minutes: 5
commit: "d8fc796d"
