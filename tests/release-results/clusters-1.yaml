result: passed
passed: 125
failed: 0
skipped: 0
minutes: 36
ran: 'tests --clusters --part 1/2'
commit: "bcac6952"
