result: passed
passed: 124
failed: 0
skipped: 0
minutes: 19
ran: 'tests --clusters --part 2/2'
commit: "4f3cdbfc"
