result: passed
passed: 125
failed: 0
skipped: 0
minutes: 29
ran: 'tests --clusters --part 1/2'
commit: "55b83658"
