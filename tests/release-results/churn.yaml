result: passed
passed: 1
failed: 0
skipped: 0
minutes: 21
ran: 'checkout --long TenantChurnTests'
commit: "5ea26ef1"
