result: passed
passed: 71
failed: 0
skipped: 0
minutes: 19
ran: 'conformance --focus \[sig-(apps|scheduling)\].*\[Conformance\]'
commit: "f0275055"
