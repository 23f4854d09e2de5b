result: passed
passed: 4
failed: 0
skipped: 0
minutes: 6
commit: "53afa0b9"
