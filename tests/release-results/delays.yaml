result: passed
passed: 8201
failed: 0
skipped: 0
minutes: 12
commit: "5c5f83ce"
