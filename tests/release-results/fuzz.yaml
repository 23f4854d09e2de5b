result: failed
passed: 0
failed: 0
skipped: 0
minutes: 1
ran: 'fuzz'
commit: "72528f61"
