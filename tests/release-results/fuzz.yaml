result: passed
passed: 1
failed: 0
skipped: 0
minutes: 16
ran: 'fuzz'
commit: "84bbcbfb"
