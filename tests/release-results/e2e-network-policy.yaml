result: passed
passed: 1
failed: 0
skipped: 0
minutes: 19
ran: 'tests --long Network_policies'
commit: "e40190ba"
