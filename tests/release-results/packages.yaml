result: passed
passed: 6
failed: 0
skipped: 0
minutes: 9
ran: 'checkout --long PackageTests'
commit: "5fa79b05"
