result: failed
passed: 0
failed: 1
skipped: 0
minutes: 43
ran: 'tests --long Storage_with_CSI'
commit: "4325a9df"
