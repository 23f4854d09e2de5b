result: failed
passed: 0
failed: 0
skipped: 0
minutes: 22
ran: 'fuzz'
commit: "cb622508"
