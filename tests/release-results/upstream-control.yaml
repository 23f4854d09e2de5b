result: passed
passed: 60
failed: 0
skipped: 0
minutes: 3
commit: "a1f5534e"
