result: failed
passed: 5
failed: 1
skipped: 0
minutes: 10
ran: 'checkout --long PackageTests'
commit: "fb69c93f"
