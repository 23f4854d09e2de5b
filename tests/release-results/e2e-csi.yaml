result: passed
passed: 1
failed: 0
skipped: 0
minutes: 39
ran: 'tests --long Storage_with_CSI'
commit: "d8ce6038"
