result: passed
passed: 21
failed: 0
skipped: 0
minutes: 22
commit: "9c9d42cb"
