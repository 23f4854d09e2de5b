result: passed
passed: 1
failed: 0
skipped: 0
minutes: 26
ran: 'tests --long Node_conformance'
commit: "f0275055"
