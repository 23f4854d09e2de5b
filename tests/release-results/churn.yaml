result: passed
passed: 1
failed: 0
skipped: 0
minutes: 16
ran: 'checkout --long TenantChurnTests'
commit: "3d6a1cdc"
