result: passed
passed: 1
failed: 0
skipped: 0
minutes: 16
ran: 'tests --long Storage_without_CSI'
commit: "f0275055"
