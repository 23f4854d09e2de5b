result: passed
passed: 71
failed: 0
skipped: 0
minutes: 21
ran: 'conformance --focus \[sig-(apps|scheduling)\].*\[Conformance\]'
commit: "fcd995b3"
