result: passed
passed: 195
failed: 0
skipped: 0
minutes: 20
ran: 'conformance --focus \[sig-(node|storage)\].*\[Conformance\]'
commit: "f0275055"
