result: passed
passed: 143
failed: 0
skipped: 0
minutes: 24
commit: "c340d709"
