result: passed
passed: 1
failed: 0
skipped: 0
minutes: 7
ran: 'tests --long CephTests'
commit: "f0275055"
