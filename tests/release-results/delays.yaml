result: passed
passed: 9857
failed: 0
skipped: 0
minutes: 36
ran: 'checkout --quick --delays'
commit: "b2e08142"
