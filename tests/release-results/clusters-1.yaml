result: failed
passed: 124
failed: 1
skipped: 0
minutes: 30
ran: 'tests --clusters --part 1/2'
commit: "e2b01f12"
package: 0.13.0-g38f75f85
build: native
sha256: c5a9f98dc28a46440bb68d2b1da3dccd0238b7600fc5435a2c1a0ae25b92ab56
