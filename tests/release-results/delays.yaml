result: failed
passed: 9833
failed: 2
skipped: 0
minutes: 22
ran: 'checkout --quick --delays'
commit: "40e79686"
