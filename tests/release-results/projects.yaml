result: failed
passed: 9854
failed: 1
skipped: 0
minutes: 51
ran: 'checkout --quick'
commit: "5ea26ef1"
