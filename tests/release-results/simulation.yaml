result: passed
passed: 14
failed: 0
skipped: 0
minutes: 18
ran: 'checkout --long MonthTests LinkStateTests'
commit: "eb8b8225"
