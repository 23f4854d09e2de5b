result: passed
passed: 9848
failed: 0
skipped: 0
minutes: 21
ran: 'checkout --quick --delays'
commit: "8810cb19"
