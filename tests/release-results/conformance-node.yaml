result: passed
passed: 195
failed: 0
skipped: 0
minutes: 23
ran: 'conformance --focus \[sig-(node|storage)\].*\[Conformance\]'
commit: "fcd995b3"
