result: passed
passed: 124
failed: 0
skipped: 0
minutes: 23
ran: 'tests --clusters --part 2/2'
commit: "f0275055"
