result: passed
passed: 1
failed: 0
skipped: 0
minutes: 17
ran: 'fuzz'
commit: "5a5ba177"
