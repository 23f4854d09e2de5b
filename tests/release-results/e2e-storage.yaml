result: passed
passed: 1
failed: 0
skipped: 0
minutes: 21
ran: 'tests --long Storage_without_CSI'
commit: "4cc642f1"
