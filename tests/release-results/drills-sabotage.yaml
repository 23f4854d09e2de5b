result: passed
passed: 9
failed: 0
skipped: 0
minutes: 14
commit: "53afa0b9"
