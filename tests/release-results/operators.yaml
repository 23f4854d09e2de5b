result: passed
passed: 7
failed: 0
skipped: 0
minutes: 8
commit: "748e70ab"
