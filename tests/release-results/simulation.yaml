result: passed
passed: 14
failed: 0
skipped: 0
minutes: 26
commit: "e54e3741"
