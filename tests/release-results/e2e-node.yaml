result: passed
passed: 1
failed: 0
skipped: 0
minutes: 25
ran: 'tests --long Node_conformance'
commit: "5738c99a"
