result: passed
passed: 1
failed: 0
skipped: 0
minutes: 8
ran: 'tests --long CephTests'
commit: "8e2143aa"
