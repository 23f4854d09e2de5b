result: passed
passed: 1
failed: 0
skipped: 0
minutes: 21
ran: 'tests --long ExtremeObjectTests'
commit: "3da17728"
