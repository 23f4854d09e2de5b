result: failed
passed: 0
failed: 1
skipped: 0
minutes: 25
ran: 'tests --long Storage_without_CSI'
commit: "cb622508"
