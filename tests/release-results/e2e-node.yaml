result: failed
passed: 0
failed: 1
skipped: 0
minutes: 44
ran: 'tests --long Node_conformance'
commit: "40e79686"
