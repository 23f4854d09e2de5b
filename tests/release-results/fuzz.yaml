result: passed
passed: 1
failed: 0
skipped: 0
minutes: 20
commit: "87c685c2"
