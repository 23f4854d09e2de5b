result: passed
passed: 9857
failed: 0
skipped: 0
minutes: 30
ran: 'checkout --quick'
commit: "59b6a32d"
