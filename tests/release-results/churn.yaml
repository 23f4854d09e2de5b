result: passed
passed: 1
failed: 0
skipped: 0
minutes: 17
ran: 'checkout --long TenantChurnTests'
commit: "3b44e29d"
